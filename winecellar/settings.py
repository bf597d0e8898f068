"""Defines the project's settings. Values that differ between machines come from environment variables.

A site at home keeps those in a file (config/settings_file.py). Development needs none of them. Production needs
WINECELLAR_ENV=production, SECRET_KEY and SITE_URL, and usually has DATABASE_URL and EMAIL_URL. An invalid variable
prevents startup; `manage.py doctor` reports what is missing.
"""

import warnings
from copy import deepcopy
from datetime import timedelta
from decimal import Decimal
from email.utils import parseaddr
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from jobs.default_settings import *  # noqa: F403  (lets django-stubs infer the types of these settings)
from jobs.default_settings import MAIL_TIMEOUT
from jobs.lib import connection_timeouts
from winecellar import embedded_postgres
from winecellar.config import (
    database_url,
    derived,
    email_url,
    environment,
    https,
    mailers,
    parsers,
    payments_url,
    published_key,
    settings_file,
    setups,
    site_address,
    task_backends,
)
from winecellar.config.log_config import configure_logging

BASE_DIR = Path(__file__).resolve().parent.parent
env = environment.Environment(settings_file.load())

PRODUCTION = env.choice("WINECELLAR_ENV", ["production", "development"], default="development") == "production"
PRODUCTION = PRODUCTION or bool(env.problems)  # if WINECELLAR_ENV has a typo, validate the rest as for production
DEBUG = False  # always show our own error pages: a stack trace in the browser only helps the developer

# --- Backups and disks (see docs/hosting/backup.md) ------------------------------------------------------------------

# Whether the scheduler saves the database every night. Set it to false if you back up in another way.
NIGHTLY_BACKUP = env.flag("NIGHTLY_BACKUP", default=True)
# Where backups are saved.
BACKUP_FOLDER = env.read(
    "BACKUP_FOLDER",
    parsers.parse_folder,
    default=embedded_postgres.site_folder() / "backups",
    example="/var/backups/winecellar",
)
# How many nightly backups stay, at most. Those of `backup --keep` are counted separately.
BACKUPS_KEPT = env.number("BACKUPS_KEPT", default=14, at_least=1)
# The database's URL for backups, with a role that may read all tables. Needed for a limited role or a pooler.
BACKUP_DATABASE: dict[str, Any] = env.read(
    "BACKUP_DATABASE_URL", database_url.read, default={}, example=database_url.EXAMPLE
)
# The doctor warns if the newest backup is older; the same limit as for nightly jobs.
BACKUP_OLD_AFTER = timedelta(hours=26)
BACKUP_FREE_SHARE = 0.2  # older nightly backups are deleted to keep this share of their disk free
# How long the state that `restore` has saved is kept; it has personal data, as backups do.
SAFETY_COPY_RETENTION = timedelta(days=14)
ERASURE_RETENTION = timedelta(days=400)  # for the numbers of erased accounts, which `restore` lists
# A folder on the database's disk, or that disk's size if it is on another host. By default, a local Postgres is found.
DATABASE_DISK = env.read("DATABASE_DISK", parsers.parse_disk, default=None, example="100GB")
DISK_WARNING_BELOW = (14, 0.05)  # days until a disk is full, or its free share: time to order a larger one
DISK_URGENT_BELOW = (3, 0.02)  # the same for the urgent alarm: a weekend

# --- Promises -------------------------------------------------------------------------------------------------------

# The email about a price change arrives within this time. Shown on the alert page and monitored by alarms.
ALERT_PROMISE = timedelta(minutes=5)
# A new alert is compared with the current price within this time. Shown on the alert page.
FIRST_CHECK_PROMISE = timedelta(minutes=1)

# --- The queue, its scheduler and its alarms. jobs/default_settings.py has all other settings -----------------------

QUEUE_ROUTES = "winecellar.routes"
SCHEDULE = "winecellar.schedule"
HOOKS = "winecellar.hooks"
PROJECT_NAME = "winecellar"
TASKS = task_backends.site_backends()  # a site that sets its own still gets those that it leaves out
WORKER_LISTEN = env.flag("WORKER_LISTEN", default=True)
# WORKER_LANES is the released name of the variable.
WORKER_CONSUMERS = env.number("WORKER_CONSUMERS", default=env.number("WORKER_LANES", default=2, at_least=1), at_least=1)
SCHEDULER_RUNS_AT_ONCE = env.number("SCHEDULER_RUNS_AT_ONCE", default=3, at_least=1)
# Turns `arrivals-stopped` off: shops' passes end, and merchants sleep. `prices-missing` watches each by its own rhythm.
ARRIVALS_SILENT_AFTER = timedelta(days=1)
ALARM_MAIL_TO = env.parts("ALARM_MAIL_TO", parsers.parse_email_addresses, default=[], example="ops@cellar.example")
ALARM_WEBHOOK_URL = env.read(
    "ALARM_WEBHOOK_URL", parsers.parse_http_url, default="", example="https://hooks.example/winecellar"
)
ALARM_WEBHOOK_SECRET = env.read(
    "ALARM_WEBHOOK_SECRET",
    parsers.parse_webhook_secret,
    default="",
    example="whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
)
MONITOR_PING_URL = env.read(
    "MONITOR_PING_URL", parsers.parse_http_url, default="", example="https://hc-ping.com/your-ping-key"
)
# How the site is run, so that emails and runbooks name the right commands: terminal (`serve` by hand), server (`serve`
# under systemd), container, units (a systemd unit per program) or other. The documented set-ups are recognized.
SETUP = setups.Setup(
    env.choice("WINECELLAR_SETUP", list(setups.Setup), default=setups.detect_setup(production=PRODUCTION))
)
MANAGE_COMMAND = setups.manage_command(SETUP)
RUNBOOK_COMMANDS = setups.runbook_commands(SETUP)
RUNBOOKS = BASE_DIR / ("docs/runbooks" if embedded_postgres.is_checkout() else "winecellar/runbooks")
BACKUP_APPLICATIONS = ["winecellar-backup"]  # the nightly dump
HOT_TABLES = [
    "jobs_delivery",
    "processed_messages",
    "pricing_offer",
    "pricing_specialoffer",
    "pricing_wine",
    "alerts_alert",
]
# Servers, as host:port, that requests to users' and merchants' URLs may reach although their addresses are not public.
# Only for tests and demos: in production it would open our own network to everybody who can enter a URL.
ALLOWED_PRIVATE_SERVERS = env.parts("ALLOWED_PRIVATE_SERVERS", list, default=[], example="127.0.0.1:8026")
TRACES_EXPORTER = env.choice("OTEL_TRACES_EXPORTER", ["otlp", "none"], default="none")
TRACES_SERVICE_NAME = env.text("OTEL_SERVICE_NAME", default="winecellar")
# The bearer token for scraping /metrics. Without it, only localhost has access, and only with METRICS_FROM_LOOPBACK.
METRICS_TOKEN = env.text("METRICS_TOKEN", default="")
METRICS_FROM_LOOPBACK = env.flag("METRICS_FROM_LOOPBACK", default=not PRODUCTION)

# --- Feeds ----------------------------------------------------------------------------------------------------

FEED_MAX_BODY_BYTES = 1_000_000  # the largest request: five times 1,000 observations of 200 bytes
FEED_MAX_BATCH = 1_000  # prices in one request
FEED_MAX_DEPTH = 16  # the deepest nesting of JSON; our format has 3 levels, and a parser bomb 100,000
FEED_CLOCK_TOLERANCE = timedelta(minutes=5)  # how far ahead of ours a merchant's clock may run
# How far a signature's timestamp may be from our clock, either way. An older request could be a replay.
FEED_SIGNATURE_TOLERANCE = timedelta(minutes=5)
FEED_EARLIEST = 2000  # the first year that a price's time can have; earlier ones are typos
# A price that changes by this factor or more is held for review. Cents sent as dollars are a factor of 100.
FEED_HOLD_FACTOR = Decimal(10)
FEED_LOCK_TIMEOUT = timedelta(seconds=2)  # how long a request waits for a lock, such as a duplicate's, before a 503
FEED_REQUESTS_PER_MINUTE = env.number("FEED_REQUESTS_PER_MINUTE", default=6_000, at_least=1)  # per merchant
FEED_MAX_LIVE_KEYS = 2  # keys, or signing secrets, of one merchant: the old and the new one during a rotation
FEED_ANSWER_RETENTION = timedelta(days=14)  # stored responses to idempotent requests; merchants retry for hours
# An older exchange rate is labelled and raises an alarm. The longest gap between rates is four days, around Christmas
# or Easter.
FEED_RATE_MAX_AGE = timedelta(days=7)
_ECB_RATES = "https://www.ecb.europa.eu/stats/eurofxref/eurofxref.zip"  # requested only after an operator subscribes
EXCHANGE_RATES_URL = env.read("EXCHANGE_RATES_URL", parsers.parse_http_url, default=_ECB_RATES, example=_ECB_RATES)
# How much of a body is stored so that a fixed adapter can reprocess it: 1,000 observations of 200 bytes, plus a margin.
FEED_RAW_BODY_BYTES = 250_000
# How long merchants' requests are kept: as long as the dead letters made from them.
FEED_RAW_BODY_RETENTION = timedelta(days=14)
# A merchant's longest pause covers this period and the previous one, so holidays are remembered for a while.
SHOP_RHYTHM_PERIOD = timedelta(days=28)
# How long we watch a shop before its silence counts; a week has all its regular gaps.
SHOP_RHYTHM_KNOWN_AFTER = timedelta(days=7)
SHOP_SILENT_AFTER = timedelta(days=1)  # a shorter silence raises no alarm, however busy the shop is
# A longer silence raises no alarm; by then operators know that the merchant has left.
SHOP_GONE_AFTER = timedelta(days=90)
# The offers of a merchant that sends nothing for this long end. It is warned after half of this time.
MERCHANT_SILENCE_LIMIT = timedelta(days=60)

# --- Catalogue files (see docs/merchants/price-lists.md) -------------------------------------------------------------

CATALOGUE_MAX_BYTES = 200_000_000  # the largest price list, as uploaded; a million gzipped rows take a quarter of this
CATALOGUE_MAX_TEXT_BYTES = 2_000_000_000  # uncompressed: CATALOGUE_MAX_ROWS products of 1,000 bytes each
CATALOGUE_MAX_ROWS = 2_000_000  # the most rows of a price list; the reader keeps all their IDs in memory
CATALOGUE_MAX_INFLATION = 200  # compression ratio: price lists reach 30, gzip bombs 1,000
CATALOGUE_PIECE_BYTES = 1 << 20  # files are stored in rows of this size, read and written one at a time
# Rows compared per transaction. Their wines are locked for a few hundredths of a second, so feeds are not held up.
CATALOGUE_WINDOW = 5_000
CATALOGUE_CHUNK = 1_000  # rows recorded per transaction, the same as the largest feed batch
# A worker releases a file after this time, so that it can shut down and one merchant's file does not block the others.
CATALOGUE_TURN = timedelta(seconds=5)
# Staging a file is a single step. The largest file takes half of this time on a slow host.
CATALOGUE_TIME_LIMIT = timedelta(minutes=10)
# The worker renews a file's lease with every transaction. A crash delays the file by this long.
CATALOGUE_LEASE = timedelta(seconds=60)
CATALOGUE_BUSY_DELAY = timedelta(seconds=5)  # retry delay while another file of the same merchant is being imported
# How long a file waits for an earlier one: enough to import several of the largest files. After that, a file whose
# command was dead-lettered (which raises an alarm within minutes) stops blocking the others.
CATALOGUE_ORDER_TIMEOUT = timedelta(hours=1)
CATALOGUE_REMARKS = 1_000  # rows of each kind listed in a report; the rest are only counted
CATALOGUE_RETENTION = timedelta(days=14)  # how long the files of price lists are kept, to investigate a failed import
CATALOGUE_REPORT_RETENTION = timedelta(days=400)  # reports: as long as the messages that the imports published
CATALOGUE_ABANDONED_AFTER = timedelta(days=1)  # an incomplete upload is deleted after this time

# --- Pictures of bottles (see docs/internals/decisions.md) -----------------------------------------------------------

FETCH_PAUSE = timedelta(seconds=2)  # the pause between requests to a shop, across all workers; few people click faster
FETCH_LONGEST_PAUSE = timedelta(hours=6)  # the pause doubles with each failure of a host, up to this limit
FETCH_TIMEOUT = timedelta(seconds=30)  # for a URL with its redirects; pictures take a second
# How long a request waits for its turn at a host before it lets others go first. Longer than one pause and one request.
FETCH_MAX_WAIT = timedelta(seconds=5)
FETCH_PRIORITY_MAX_WAIT = timedelta(minutes=2)  # the same for price lists, which go before pictures
# If a worker dies during a request, the next request to that host can start after this time.
FETCH_TURN_LIMIT = timedelta(seconds=60)
FETCH_DAILY_BUDGET = 3_000  # requests a day to a shop for lists and pages: one every half minute on average
PICTURE_MAX_BYTES = 10_000_000  # the largest download; print-quality photos are about 5 MB
PICTURES_AT_ONCE = 4  # downloads per worker process, each from a different host and with a database connection
# Pictures queued per host: as many as can be fetched in the five minutes until the job runs again.
PICTURES_PER_HOST = 100
PICTURE_QUEUE_TIMEOUT = timedelta(days=1)  # a queued picture is queued again if it is not fetched within this time
# Delays after consecutive failures; the last one repeats. A wrong URL is rarely corrected within an hour.
PICTURE_RETRY_DELAYS = (timedelta(hours=1), timedelta(hours=6), timedelta(days=1), timedelta(days=7))
# A picture is fetched again after this time, since merchants replace some under the same URL.
PICTURE_REFRESH = timedelta(days=30)
PICTURE_RETENTION = timedelta(days=90)  # for pictures that no wine uses any more: old emails still show them

# --- Followed shops (see docs/operating/shops.md) --------------------------------------------------------------------

SOURCE_MAX_BYTES = 50_000_000  # the largest download: a feed of 50,000 products, uncompressed
SOURCES_AT_ONCE = 4  # shops that a worker process reads at the same time, each with a database connection
SOURCES_PER_RUN = 100  # queued every five minutes: 28,800 a day, and a new shop never waits behind all others
SOURCE_TIME_LIMIT = timedelta(minutes=30)  # for one turn of a check; a long list takes several
SOURCE_QUEUE_TIMEOUT = timedelta(hours=6)  # a queued check is queued again if it does not run within this time
# Delays after consecutive failures; the last one repeats.
SOURCE_RETRY_DELAYS = (timedelta(hours=1), timedelta(hours=6), timedelta(days=1))
# The time between checks of wines with an alert, if the shop's size allows it.
SOURCE_ALERT_INTERVAL = timedelta(hours=2)
SOURCE_ALERT_SHARE = 0.1  # of FETCH_DAILY_BUDGET for reading a whole list again: its pages are large
# The most pages that we follow; a pass takes over a month, and their addresses are in memory.
SITEMAP_MAX_PAGES = 100_000
SITEMAP_CHECK = (50, timedelta(minutes=5))  # the most pages and time of one check, so that other shops get a turn
SITEMAP_SAMPLE = (30, timedelta(minutes=2))  # the same for a preview, for which an operator waits
SOURCE_ALARM_AFTER = timedelta(days=3)  # without a complete list; a shop may be closed for a weekend
SOURCE_GRACE_PERIOD = timedelta(days=7)  # if we try a shop in vain for this long, its offers end
SOURCE_PREVIEW_RETENTION = timedelta(days=7)  # for shops that were previewed but never followed
# If robots.txt blocks us for this long, on several different days, it is deliberate and we withdraw the offers.
ROBOTS_GRACE_PERIOD = timedelta(days=3)
UNCLEAR_LISTING_RETENTION = timedelta(days=30)  # after the shop stops offering an unmatched listing
# Pages of single bottles, which any user can add.
PAGES_AT_ONCE = 4
PAGE_TIME_LIMIT = timedelta(minutes=5)  # includes redirects and the pause after robots.txt
PAGE_PRICE_FACTOR = Decimal(4)  # a price this far from the confirmed one, or from all other shops', is not trusted
PAGE_GRACE_PERIOD = timedelta(days=7)  # if we try a page in vain for this long, its offers end
PAGE_MISSING_NOTICE = timedelta(days=14)  # the user gets an email when a bottle has been missing for this long

# --- Alerts ---------------------------------------------------------------------------------------------------

ALERTS_PER_USER = 5_000  # the most alerts that one user can have
# An alert reports a wine whose best price is this far below its usual price, or below the last email.
ALERT_FURTHER_FALL = Decimal("0.05")
# The minimum time before the same notification is repeated. Prices that flip back and forth do so within a working day.
ALERT_COOLDOWN = timedelta(minutes=env.number("ALERT_COOLDOWN_MINUTES", default=360))
# How long a deleted alert and its log can be restored.
ALERT_UNDO = timedelta(days=7)
# Alerts rechecked per transaction when their snooze ends. Their wines stay locked until it commits.
ALERT_WAKE_CHUNK = 500
MAIL_BATCH = 40  # has no effect; a site's own routes may name it
MAIL_AT_ONCE = env.number("MAIL_AT_ONCE", default=8, at_least=1)  # each worker's connections to the email provider
MAIL_SUBJECT_LONGEST = 160  # characters: more than phones show, and well below the 998-byte line limit when encoded
# How often a user can re-enable an address that bounced. Each further bounce hurts our sender reputation.
ADDRESS_WORKS_EVERY = timedelta(days=1)

# --- Other notification channels (see docs/hosting/chat-and-push.md) -------------------------------------------------

CHANNELS_PER_USER = 5  # the most webhooks, chats and push services of one user
# The operator's own ntfy, Gotify or Home Assistant. Users' channels may reach them, but shops and pasted pages may not.
ALERT_SERVERS = env.parts("ALERT_SERVERS", parsers.parse_servers, default=[], example="http://192.168.1.20:8080")
NTFY_TOKEN = env.text("NTFY_TOKEN", default="")  # of an ntfy.sh account; without it, the quota is per IP address
TELEGRAM_BOT = env.read(  # the name and token of a bot
    "TELEGRAM_BOT", parsers.parse_telegram_bot, default="", example="cellar_bot:12345:AAE-your-token"
)
CHANNEL_AT_ONCE = 8  # posts in flight per worker process
CHANNEL_TIMEOUT = timedelta(seconds=20)  # total time from connecting to the response headers, even if bytes trickle in
# Delays between attempts to deliver a notification. They add up to three days, as the Standard Webhooks specification
# recommends, so nothing is lost if a receiver is down for a weekend.
CHANNEL_RETRY_DELAYS = (
    timedelta(seconds=10),
    timedelta(minutes=1),
    timedelta(minutes=10),
    timedelta(hours=1),
    timedelta(hours=6),
    timedelta(hours=12),
    timedelta(hours=23),
    timedelta(hours=30),
)
CHANNEL_LONGEST_WAIT = timedelta(days=1)  # the longest Retry-After that we honour
CHANNEL_GIVE_UPS = 3  # a channel is switched off after this many notifications in a row have failed for good
CHANNEL_SECRET_OVERLAP = timedelta(days=1)  # how long requests are signed with both the old and the new secret
ATOM_ENTRIES = 50  # the newest notifications in a user's Atom feed
ATOM_RATES = "120/h/key,600/h/ip"  # feed readers poll every few minutes at most; a user may run several on one IP
# Users whose digests are built per transaction. A chunk takes half a second, so losing the lock wastes little work.
DIGEST_CHUNK = env.number("DIGEST_CHUNK", default=1_000, at_least=1)
DIGEST_PROMISE = timedelta(hours=4)  # “on Monday morning”: all digests are out by noon, at eight concurrent sends
DIGEST_LINES = 5  # rows per table in a digest, to keep it a quick read

# --- Cellars --------------------------------------------------------------------------------------------------

# How long nightly valuation lines and prices are kept. “Since yesterday” needs two nights, and investigating an odd
# value needs a week. Totals are kept forever.
VALUATION_DETAIL_RETENTION = timedelta(days=8)
# Cellars valued per transaction. A chunk takes a second or two, so a lost lock wastes little and row locks are brief.
VALUATION_CHUNK = env.number("VALUATION_CHUNK", default=3_000, at_least=1)
CELLAR_MAX_FILE_BYTES = 20_000_000  # the largest file of bottles: twice 100,000 of CellarTracker's longest rows
CELLAR_MAX_TEXT_BYTES = 60_000_000  # unpacked: a workbook takes several times the bytes of CSV
CELLAR_MAX_BOTTLES = 100_000  # the most bottles in a cellar, and rows in a file
# More bottles in one row indicate a misread column, such as a price read as a quantity.
CELLAR_MAX_PER_ROW = 1_200
# So does an average of more than five cases per row: 269 rows once became 450,381 bottles.
CELLAR_MAX_MEAN_PER_ROW = 60
CELLAR_JSON_RATES = "300/h/key,600/h/ip"  # of a JSON link; by default, Home Assistant asks 240 times an hour
CELLAR_PREVIEW_RETENTION = timedelta(days=1)  # how long an unconfirmed upload is kept
CELLAR_INVITATION_LIFETIME = timedelta(days=7)  # of a link to share a cellar; it may wait for the weekend

# --- Purchases (see docs/operating/purchases.md) ---------------------------------------------------------------------

# How long bottles stay reserved while the card is charged. Banks respond in seconds, provider outages of 15 minutes are
# rare, and other buyers may want the bottles.
RESERVATION_TIME = timedelta(minutes=15)
PURCHASE_MAX_BOTTLES = 12  # the most bottles in a purchase; larger orders are arranged with the merchant
PURCHASES_AT_ONCE = 3  # unpaid purchases per user, so that one user cannot reserve a shop's entire stock
PURCHASES_PER_DAY = 20  # the most purchases of one user in 24 hours
# Declined or cancelled purchases per user in 24 hours, after which they cannot buy. A refund costs us the provider's
# fee, and many declines mean that somebody is trying stolen cards.
UNDONE_PURCHASES_PER_DAY = 5
PURCHASE_SHIP_WITHIN = timedelta(days=7)  # a paid order that is not shipped by then opens an incident
PURCHASE_SETTLE_WITHIN = timedelta(hours=3)  # likewise a wrong transfer to a merchant, which is looked up every hour
PAYMENT_TIMEOUT = timedelta(seconds=10)  # per request to the provider; one payment operation makes up to four
PAYMENT_AT_ONCE = 16  # concurrent payment operations per worker process; most banks take a second per charge
PAYMENT_POLL_INTERVAL = timedelta(seconds=30)  # after a “pending” status; the provider's webhook usually arrives sooner
# A payment whose outcome is still unknown after this time goes to an operator. Must not exceed the time for which the
# provider keeps our idempotency keys.
PAYMENT_ESCALATE_AFTER = timedelta(days=1)
PAYMENT_REPORT_TOLERANCE = timedelta(minutes=5)  # the maximum age of a webhook's signature, to prevent replays
PAYMENT_REPORT_RETENTION = timedelta(days=40)  # Stripe retries webhooks for 3 days and allows manual resends for 30
# A purchase in progress for this long opens an incident. It normally ends in seconds, or when its reservation expires.
PURCHASE_SLOW_AFTER = timedelta(hours=1)

# --- Accounts -------------------------------------------------------------------------------------------------

# Format: count/period/scope (ip, user, or key: the email address entered). A household or office shares one IP address.
ACCOUNT_RATE_LIMITS = {
    "signup": "20/h/ip",
    "login": "30/m/ip",
    # Locks out password guessing against one account, or from one IP against many. A password reset ends the lockout.
    "login_failed": "10/m/ip,5/15m/key",
    # The same for a browser in which the account has signed in before: others cannot lock it out.
    "login_failed_known_device": "5/15m/key",
    # These send an email to any address entered, so the limits keep them from flooding an inbox.
    "reset_password": "20/h/ip,3/h/key",
    "confirm_email": "1/3m/key",
    "reset_password_from_key": "20/m/ip",
    "change_password": "5/m/user",
    "manage_email": "10/m/user",
    "reauthenticate": "10/m/user",
}
# Emails that anybody can cause, over all forms, by mailbox: anna+1@ and anna+2@ are one.
MAILBOX_RATES = "5/h/key,10/d/key"
MAILBOX_BLOCK_RETENTION = timedelta(days=365)  # after a complaint; by then the address may have a new owner
SETUP_LINK_LIFETIME = timedelta(hours=24)  # of the link that `serve` prints on a site without an operator
UNSENT_EMAILS_KEPT = 1_000  # on the Mailbox page of a site without EMAIL_URL; older ones are deleted
UNSENT_EMAIL_RETENTION = timedelta(days=14)  # on that page: longer than the links that open an account work
ACCOUNT_EMAIL_CONFIRMATION_EXPIRE_DAYS = 3  # covers a weekend
KNOWN_DEVICE_AGE = timedelta(days=400)  # how long a browser counts as known: the longest that browsers keep a cookie
PASSWORD_RESET_TIMEOUT = 3_600  # seconds; short, because the user is waiting for the email
ACCOUNT_REAUTHENTICATION_TIMEOUT = 300  # seconds for which a re-entered password authorises irreversible actions
MFA_TOTP_TOLERANCE = 1  # also accept the previous and the next code: phone clocks can be 30 seconds off
# Whether the operators' pages need a second factor. Unless you set it, a site for this computer alone needs none in a
# browser that has opened the link of `serve`. `false` is for the demo: `check --deploy` refuses it.
STAFF_NEED_SECOND_FACTOR = env.flag("STAFF_NEED_SECOND_FACTOR", default=True)
# false: only operators create accounts, in the admin. Visitors cannot sign up or create an alert.
SIGN_UP_OPEN = env.flag("SIGN_UP_OPEN", default=True)
# The number of our own proxies in front of the site. Only that many X-Forwarded-For entries are trusted.
ALLAUTH_TRUSTED_PROXY_COUNT = env.number("TRUSTED_PROXY_COUNT", default=0)

# Rate limits, by route name, for forms that store rows, send something or call another server. They are far above
# normal use, but stop a script before it fills the disk.
ACTION_RATES = {
    "wine": "60/m/user,1000/h/user",  # creates an alert
    "my-wine": "60/m/user,1000/h/user",
    "wine-report": "10/m/user,30/d/user",  # an operator reads each
    "visitor-alert": "30/h/ip,5/h/key",  # sends an email to the address that a visitor typed
    "alert-add": "10/m/user,60/h/user",  # fetches a page from an external server
    "alert-adding": "20/m/user",
    "alert-edit": "60/m/user",
    "alert-pause": "60/m/user",
    "alert-resume": "60/m/user",
    "alert-snooze": "60/m/user",
    "alert-delete": "60/m/user,1000/h/user",
    "alert-restore": "60/m/user,1000/h/user",
    "alerts-bulk": "20/m/user",  # many alerts at once
    "alerts-undo": "20/m/user",
    "email-preferences": "20/m/user",
    "reader-settings": "20/m/user",
    "channel-add": "10/m/user,30/h/user",
    "channel-ntfy": "10/m/user,30/h/user",
    "channel-action": "20/m/user,100/h/user",  # sends a test to an external server, or creates a new secret
    "feed-open": "10/m/user,30/h/user",
    "feed-on": "10/m/user,30/h/user",
    "feed-close": "10/m/user,30/h/user",
    "json-link-create": "10/m/user,30/h/user",  # sends an email
    "buy": "30/m/user",  # also see PURCHASES_PER_DAY
    "purchase-cancel": "6/h/user,10/d/user",  # each refund costs us the provider's fee
    "card-begin": "10/m/user,30/h/user",  # each request creates a page at the payment provider
    "card-remove": "10/m/user,30/h/user",
    "delivery-address": "20/m/user",
    "ship-order": "10/h/key",  # emails the buyer; counted by order
    "mailbox": "5/m/user",  # sends a test email
    "setup-email": "10/m/user",
    "cellar-import": "10/m/user,60/h/user",  # reads a file of up to 20 MB
    "import-columns": "10/m/user,60/h/user",  # reads that file again
    "import-compare": "10/m/user,60/h/user",  # the same
    "household-copy": "10/m/user,60/h/user",  # reads a whole cellar
    "household-invite": "10/m/user,30/d/user",
    "bottle-add": "60/m/user",
    "bottle-add-other": "60/m/user",
    "my-wine-add": "60/m/user",
    "photo-new": "12/m/user,200/h/user,1000/d/user",  # takes a worker some seconds
    "photo-add": "60/m/user",
    "photo-add-other": "60/m/user",
    "photo-keep": "30/m/user,1000/d/user",
}
SUGGESTION_RATE = "120/m/ip"  # requests for suggestions while people type a search; beyond it, the form still searches

# --- Replicas (see docs/hosting/replicas.md) -------------------------------------------------------------------------

# Replicas that lag more are not used. This limits how long changes by other users or devices take to appear.
REPLICA_MAX_LAG = timedelta(seconds=env.number("REPLICA_MAX_LAG_SECONDS", default=30))
# How often a web process records the primary's log position, to estimate replica lag later. Each query takes 0.1 ms.
REPLICA_MARK_INTERVAL = timedelta(seconds=1)
# A replica that does not report its position within this time is skipped. Even a busy one responds in 10 ms.
REPLICA_ANSWER_TIME = timedelta(seconds=0.5)
# After this time, one request retries a failed replica. That request may have to wait for the connection.
REPLICA_RETRY_AFTER = timedelta(seconds=10)
REPLICA_CONNECTION = {  # libpq's timeouts for replicas
    "connect_timeout": 2,  # seconds, the minimum that libpq supports
    # Detects within about six seconds that the network is dropping all packets. The request then uses the primary.
    "keepalives_idle": 2,
    "keepalives_interval": 1,
    "keepalives_count": 3,
    "tcp_user_timeout": 5_000,  # milliseconds
}
# Operators act on what they see, so their pages always read from the primary. So do invitations, which one person
# opens just after another has created them.
REPLICA_NEVER_FOR = ("/admin/", "/shops", "/mailbox", "/setup", "/cellar/join/", "/cellar/household")
# Paths for clients that keep no cookies and view no pages. They always use the primary and get no position cookie.
REPLICA_NO_VISITORS = (
    "/cellar/json/",  # a revoked link must stop working at once
    "/feeds/",
    "/mail/reports/",
    "/payments/reports",
    "/pictures/",  # a replica may not have new pictures yet; browser caching keeps these requests rare
    "/unsubscribe/",
    "/metrics",
    "/healthz",
    "/readyz",
)

# --- Django ---------------------------------------------------------------------------------------------------

# Outside production, a site without one makes its own (config/key_file.py).
SECRET_KEY = env.text("SECRET_KEY", default="")
if not SECRET_KEY.strip() and (PRODUCTION or SECRET_KEY):
    env.refuse("SECRET_KEY", "Not set.", example=published_key.NEW_KEY)
# Previous SECRET_KEYs during a rotation, so that data encrypted or signed with them stays readable.
SECRET_KEY_FALLBACKS = env.parts("SECRET_KEY_FALLBACKS", list, default=[], example="the-old-key")
# The address on which the web server listens: 0.0.0.0:8000 for all of this computer's addresses.
WEB_BIND = env.read("BIND", parsers.parse_bind, default="127.0.0.1:8000", example="127.0.0.1:8000")
_named_hosts: list[str] = env.parts(
    "ALLOWED_HOSTS", parsers.parse_hosts, default=[], example="cellar.example,www.cellar.example"
)
# The address at which people open the site. Outside production the default follows BIND.
SITE_URL = env.read(
    "SITE_URL",
    parsers.parse_site_url,
    default="" if PRODUCTION else site_address.default_url(WEB_BIND, _named_hosts),
    example="https://cellar.example",
)
# The names under which the site answers. The default is the host of SITE_URL, and outside production this computer.
ALLOWED_HOSTS = _named_hosts or site_address.default_hosts(SITE_URL, production=PRODUCTION)

INSTALLED_APPS = [
    "winecellar.accounts.apps.OperatorAdminConfig",
    "django.contrib.auth",
    "django.contrib.contenttypes",
    "django.contrib.sessions",
    "django.contrib.messages",
    "django.contrib.postgres",
    "django.contrib.humanize",
    "winecellar.accounts",  # before allauth, whose templates it replaces
    "allauth.account",
    "allauth.mfa",
    "anymail",
    "jobs",
    "pricing",
    "alerts",
    "winecellar.cellars",
    "winecellar.purchases",
    "winecellar.operators",
    "winecellar.deployment",
    "django.contrib.staticfiles",  # after winecellar.deployment, which replaces its `runserver`
    "winecellar.demo",
]

MIDDLEWARE = [
    "winecellar.web.middleware.MonitoringMiddleware",  # /healthz, /readyz and /metrics bypass all other middleware
    "winecellar.web.middleware.RequestIdMiddleware",
    "winecellar.web.middleware.DatabaseUnavailableMiddleware",
    "django.middleware.security.SecurityMiddleware",
    "winecellar.web.middleware.ContentSecurityPolicyMiddleware",
    "winecellar.web.middleware.PrivatePagesMiddleware",
    "winecellar.web.middleware.FeedsMiddleware",  # feed requests skip the middleware below
    "whitenoise.middleware.WhiteNoiseMiddleware",
    "winecellar.web.cookies.SecureCookiesMiddleware",
    "winecellar.web.former_cookies.FormerCookiesMiddleware",
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.common.CommonMiddleware",
    "winecellar.web.middleware.LimitsMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "winecellar.accounts.middleware.ErasedMeanwhileMiddleware",
    "winecellar.web.reader.ReaderMiddleware",
    "django.contrib.messages.middleware.MessageMiddleware",
    "winecellar.accounts.signed_out_forms.SignedOutFormMiddleware",
    "django.middleware.clickjacking.XFrameOptionsMiddleware",
    "allauth.account.middleware.AccountMiddleware",
    "winecellar.replicas.middleware.SeeYourOwnWriteMiddleware",
]

ROOT_URLCONF = "winecellar.urls"
WSGI_APPLICATION = "winecellar.wsgi.application"
TEST_RUNNER = "winecellar.config.refusing_runner.RefusingRunner"
# A POST without its slash would lose its body in a redirect; here it is a plain 404.
APPEND_SLASH = False

TEMPLATES = [
    {
        "BACKEND": "django.template.backends.django.DjangoTemplates",
        "DIRS": [BASE_DIR / "winecellar" / "templates"],
        "APP_DIRS": True,
        "OPTIONS": {
            "context_processors": [
                "django.template.context_processors.request",
                "django.contrib.auth.context_processors.auth",
                "django.contrib.messages.context_processors.messages",
                "winecellar.accounts.context_processors.site_abilities",
                "winecellar.cellars.photos.context_processors.reads_labels",
                "alerts.views.inbox.unread_count",
            ],
            "builtins": ["winecellar.templatetags.cellar", "pricing.templatetags.pictures"],
            "libraries": {"breadcrumbs": "jobs.templatetags.jobs_breadcrumbs"},  # its name up to 0.6.0
        },
    },
]

# Without DATABASE_URL, the embedded server is used: for the demo, development and tests.
env.choice("WINECELLAR_PG_MAJOR", ["18", "16"], default="18")
_database: dict[str, Any] = env.read("DATABASE_URL", database_url.read, default={}, example=database_url.EXAMPLE)
DATABASES = {"default": _database or database_url.read(embedded_postgres.default().url())}
DATABASES["default"].update(
    {
        "ATOMIC_REQUESTS": False,
        "CONN_MAX_AGE": None,  # connecting costs more than most requests
        "CONN_HEALTH_CHECKS": True,
        "DISABLE_SERVER_SIDE_CURSORS": True,  # so that PgBouncer in transaction mode works
    }
)
# libpq's timeouts, for the web server too. They detect an unreachable database host within 25 seconds.
DATABASE_CONNECTION = dict(connection_timeouts.CONNECTION_TIMEOUTS)
# Statements of jobs.lib.database.run are prepared from their fifth use, which halves the server's work per price. Set
# this to false behind a pooler that does not keep prepared statements (PgBouncer with max_prepared_statements 0).
PREPARED_STATEMENTS = env.flag("PREPARED_STATEMENTS", default=True)
# Streaming replicas that pages can read from (see docs/hosting/replicas.md). Each URL must point to a single server,
# not to a pooler that switches between servers.
REPLICAS = {
    f"replica{n}": replica
    for n, replica in enumerate(
        env.parts("DATABASE_REPLICA_URLS", database_url.read_each, default=[], example=database_url.EXAMPLE)
    )
}
for _replica in REPLICAS.values():
    _replica.update({"CONN_MAX_AGE": None, "DISABLE_SERVER_SIDE_CURSORS": True, "TEST": {"MIRROR": "default"}})
DATABASES.update(REPLICAS)
DATABASE_ROUTERS = ["winecellar.replicas.router.ReplicaRouter"] if REPLICAS else []

# The prefix of database roles such as winecellar_web (see docs/hosting/database-roles.md). Each deployment on a
# server needs its own.
DATABASE_ROLES = env.read("DATABASE_ROLES", parsers.parse_role_prefix, default="winecellar", example="winecellar")
# Postgres cancels page and feed statements that take longer. gunicorn's 30 s timeout only covers a hung worker.
WEB_STATEMENT_LIMIT = timedelta(seconds=25)
# How long a migration waits for a table lock. Later queries on that table queue behind it in the meantime.
MIGRATION_LOCK_LIMIT = timedelta(seconds=2)
MIGRATION_LOCK_TRIES = 10  # the queued queries run between attempts
# `manage.py doctor` reports a host whose clock differs from the database's by more. Signatures tolerate minutes.
DOCTOR_CLOCK_DIFFERENCE = timedelta(seconds=2)

AUTH_USER_MODEL = "accounts.User"
AUTH_PASSWORD_VALIDATORS = [
    {"NAME": "django.contrib.auth.password_validation.UserAttributeSimilarityValidator"},
    {"NAME": "django.contrib.auth.password_validation.MinimumLengthValidator", "OPTIONS": {"min_length": 10}},
    {"NAME": "django.contrib.auth.password_validation.CommonPasswordValidator"},
    {"NAME": "django.contrib.auth.password_validation.NumericPasswordValidator"},
]
LOGIN_URL = "account_login"
LOGIN_REDIRECT_URL = "home"
LOGOUT_REDIRECT_URL = "home"
SESSION_ENGINE = "winecellar.accounts.sessions"
# Rate limit counters must be shared by all processes and hosts, and Postgres is our only shared store.
CACHES = {"default": {"BACKEND": "winecellar.accounts.cache.SharedCache"}}

# allauth: users are identified by email address only. URL names are in accounts/urls.py, texts in accounts/.
AUTHENTICATION_BACKENDS = ["allauth.account.auth_backends.AuthenticationBackend"]
ACCOUNT_ADAPTER = "winecellar.accounts.adapter.AccountAdapter"
ACCOUNT_USER_MODEL_USERNAME_FIELD = None
ACCOUNT_LOGIN_METHODS = {"email"}
ACCOUNT_SIGNUP_FIELDS = ["email*", "password1*"]
ACCOUNT_SESSION_REMEMBER = True
ACCOUNT_PREVENT_ENUMERATION = True
# Required at sign-up, so that existing and new addresses get the same response; see accounts/adapter.py.
ACCOUNT_EMAIL_VERIFICATION = "mandatory"
ACCOUNT_LOGIN_ON_EMAIL_CONFIRMATION = True  # only in the browser that signed up
ACCOUNT_CHANGE_EMAIL = True  # one address, replaced when the new one is confirmed
ACCOUNT_EMAIL_NOTIFICATIONS = True
ACCOUNT_REAUTHENTICATION_REQUIRED = True
ACCOUNT_REAUTHENTICATION_METHODS = {"password", "mfa"}
ACCOUNT_FORMS = {
    "login": "winecellar.accounts.forms.SignInForm",
    "signup": "winecellar.accounts.forms.SignUpForm",
    "add_email": "winecellar.accounts.forms.AddressForm",
    "change_password": "winecellar.accounts.forms.PasswordForm",
    "reset_password": "winecellar.accounts.forms.ForgottenPasswordForm",
    "reset_password_from_key": "winecellar.accounts.forms.NewPasswordForm",
    "reauthenticate": "winecellar.accounts.forms.ConfirmPasswordForm",
}
MFA_ADAPTER = "winecellar.accounts.second_factor.SecondFactorAdapter"
MFA_TOTP_ISSUER = "Winecellar"
# Otherwise allauth stops users with a second factor from changing their email address. Our form for adding a second
# factor requires a confirmed address instead.
MFA_ALLOW_UNVERIFIED_EMAIL = True
MFA_FORMS = {
    "authenticate": "winecellar.accounts.forms.CodeForm",
    "reauthenticate": "winecellar.accounts.forms.ConfirmCodeForm",
    "activate_totp": "winecellar.accounts.forms.AppForm",
}

FORM_RENDERER = "winecellar.web.form_renderer.FormRenderer"

LANGUAGE_CODE = "en"
TIME_ZONE = "UTC"
USE_TZ = True
USE_I18N = False
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"

STATIC_URL = "static/"
# Where collectstatic writes; development serves from the sources.
_static_root = env.read(
    "STATIC_ROOT", parsers.parse_folder, default=BASE_DIR / "staticfiles", example="/srv/winecellar/staticfiles"
)
STATIC_ROOT = _static_root if PRODUCTION else None
STATICFILES_DIRS = [BASE_DIR / "winecellar" / "static"]
STORAGES = {
    "default": {"BACKEND": "django.core.files.storage.FileSystemStorage"},
    "staticfiles": {
        "BACKEND": "winecellar.web.static_files.CollectedFilesStorage"
        if PRODUCTION
        else "django.contrib.staticfiles.storage.StaticFilesStorage"
    },
}
WHITENOISE_USE_FINDERS = True  # serves the original files too
warnings.filterwarnings("ignore", message="No directory at")  # CollectedFilesStorage says what to do

MAIL_FROM = env.read(
    "MAIL_FROM",
    parsers.parse_email_address,
    default="Winecellar <alerts@winecellar.example>",
    example="Winecellar <alerts@cellar.example>",
)
MERCHANT_CONTACT = env.read(  # where merchants ask for a feed key
    "MERCHANT_CONTACT",
    parsers.parse_contact,
    default=parseaddr(MAIL_FROM)[1],
    example="merchants@cellar.example",
)
# A mail server or a provider's API: smtp://user:password@host:587/?tls=true, resend://key@ … (config/email_url.py).
# Without one, emails are not sent, and operators read them on the Mailbox page.
EMAIL_URL = env.text("EMAIL_URL", default="")
_mail = env.read(
    "EMAIL_URL",
    lambda url: email_url.read(url, timeout=MAIL_TIMEOUT.total_seconds()),
    default=email_url.read("", timeout=MAIL_TIMEOUT.total_seconds()),
    example=email_url.EXAMPLE,
)
# Emails per second that the provider accepts; 0 for no limit. Shared by all workers and all kinds of email.
MAIL_RATE_LIMIT = env.decimal(
    "MAIL_RATE_LIMIT", default=0.0 if "EMAIL_URL" in env.problems else email_url.rate_limit(EMAIL_URL)
)
DIGEST_OPTIONS = _mail["DIGEST_OPTIONS"]  # provider API fields used only for the weekly email
ANYMAIL = _mail["ANYMAIL"]
# Django's EMAIL_… settings for that provider. From Django 6.1 on, config/mailers.py turns them into MAILERS.
MAIL_PROVIDER = {
    "EMAIL_BACKEND": _mail["EMAIL_BACKEND"],
    "EMAIL_HOST": _mail.get("EMAIL_HOST", "localhost"),
    "EMAIL_PORT": _mail.get("EMAIL_PORT", 25),
    "EMAIL_HOST_USER": _mail.get("EMAIL_HOST_USER", ""),
    "EMAIL_HOST_PASSWORD": _mail.get("EMAIL_HOST_PASSWORD", ""),
    "EMAIL_USE_TLS": _mail.get("EMAIL_USE_TLS", False),
    "EMAIL_USE_SSL": _mail.get("EMAIL_USE_SSL", False),
}
if not mailers.HAS_MAILERS:
    globals().update(MAIL_PROVIDER)
# Authenticates the provider's bounce and complaint webhooks. Resend: its whsec_… secret. Postmark: the user:password in
# the webhook URL. Without it, all of these webhooks are rejected.
MAIL_WEBHOOK_SECRET = env.text("MAIL_WEBHOOK_SECRET", default="")

# The payment provider: stripe://sk_live_…@ (config/payments_url.py). Empty: nothing can be bought.
PAYMENTS = env.read("PAYMENTS_URL", payments_url.read, default=None, example="stripe://sk_live_your-key@")
# The payment provider's webhook signing secret (whsec_…). Without it, all payment webhooks are rejected.
PAYMENTS_WEBHOOK_SECRET = env.text("PAYMENTS_WEBHOOK_SECRET", default="")

DATA_UPLOAD_MAX_NUMBER_FIELDS = 1_000
# Added to UPLOAD_LIMITS for the rest of the form, so that a slightly oversized file gets an error next to its field.
UPLOAD_FORM_BYTES = 5_000_000

# Where to report vulnerabilities: an email address or a URL. Without it there is no /.well-known/security.txt.
SECURITY_CONTACT = env.read("SECURITY_CONTACT", parsers.parse_contact, default="", example="security@cellar.example")
X_FRAME_OPTIONS = "DENY"
SECURE_CONTENT_TYPE_NOSNIFF = True
SECURE_REFERRER_POLICY = "same-origin"
SESSION_COOKIE_HTTPONLY = True
SESSION_COOKIE_SAMESITE = "Lax"
CSRF_COOKIE_HTTPONLY = True
if PRODUCTION:
    _https = https.read_production_policy(
        env, site_url=SITE_URL, bind=WEB_BIND, named_hosts=_named_hosts, proxies=ALLAUTH_TRUSTED_PROXY_COUNT
    )
else:
    _https = https.read_home_policy(env, site_url=SITE_URL, bind=WEB_BIND)
HTTPS_REQUIRED = _https.is_required
BEHIND_TLS_PROXY = _https.is_behind_proxy
SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https") if BEHIND_TLS_PROXY else None
SECURE_SSL_REDIRECT = _https.redirects
SECURE_REDIRECT_EXEMPT = [r"^feeds/"]  # a redirect would lose the body; the feed refuses plain HTTP itself
SECURE_HSTS_SECONDS = _https.hsts_seconds
SESSION_COOKIE_SECURE = HTTPS_REQUIRED
CSRF_COOKIE_SECURE = HTTPS_REQUIRED
# Browsers accept __Host- cookies only over TLS and only for this host, so a sibling subdomain cannot set them.
_cookie_prefix = "__Host-" if HTTPS_REQUIRED else "winecellar-"
SESSION_COOKIE_NAME = f"{_cookie_prefix}session"
CSRF_COOKIE_NAME = f"{_cookie_prefix}csrf"
KNOWN_DEVICE_COOKIE_NAME = f"{_cookie_prefix}known-device"  # marks a browser in which an account has signed in before
MESSAGE_STORAGE = "winecellar.web.cookies.MessageStorage"
_hosts = [*ALLOWED_HOSTS, urlsplit(SITE_URL).hostname or ""]
_is_public = (
    PRODUCTION or BEHIND_TLS_PROXY or ALLAUTH_TRUSTED_PROXY_COUNT or not all(map(published_key.is_local, _hosts))
)
if _is_public and SECRET_KEY == published_key.PUBLISHED_KEY:
    env.refuse("SECRET_KEY", published_key.PROBLEM, example=published_key.NEW_KEY)
# As far as the settings show: they may not mention a proxy.
SITE_IS_LOCAL = site_address.is_bound_locally(WEB_BIND) and not _is_public
# Whether browsers on this computer need the second factor too. Follows from STAFF_NEED_SECOND_FACTOR and the addresses.
LOCAL_STAFF_NEED_SECOND_FACTOR = env.flag("STAFF_NEED_SECOND_FACTOR", default=not SITE_IS_LOCAL)
# Anybody can sign with the published key. So as a fallback it only decrypts, and links and cookies that it signed end.
DECRYPTION_ONLY_KEYS = [key for key in SECRET_KEY_FALLBACKS if key == published_key.PUBLISHED_KEY]
SECRET_KEY_FALLBACKS = [key for key in SECRET_KEY_FALLBACKS if key != published_key.PUBLISHED_KEY]
UNSUBSCRIBE_ONLY_KEYS: list[str] = []  # former keys whose unsubscribe links still work; config/key_file.py sets it
SILENCED_SYSTEM_CHECKS = ["security.W005", "security.W021"]  # HSTS subdomains and preload are opt-in; see below
if PRODUCTION:
    # These two affect every other site on the domain, and browsers remember them for a year or longer.
    SECURE_HSTS_INCLUDE_SUBDOMAINS = env.flag("SECURE_HSTS_INCLUDE_SUBDOMAINS", default=False)
    SECURE_HSTS_PRELOAD = env.flag("SECURE_HSTS_PRELOAD", default=False)
    if SECURE_HSTS_PRELOAD and not SECURE_HSTS_INCLUDE_SUBDOMAINS:
        example = "SECURE_HSTS_INCLUDE_SUBDOMAINS=true"
        env.refuse("SECURE_HSTS_PRELOAD", "Browsers preload a domain only with its subdomains.", example=example)

# These follow from other settings, also from those that a site's own module overrides (config/derived.py).
DERIVED_DEFAULTS = derived.derive(globals())
_derived = deepcopy(DERIVED_DEFAULTS)  # that module may change the values in place
for _alias, _defaults in _derived["DATABASES"].items():
    DATABASES[_alias]["OPTIONS"] = _defaults["OPTIONS"] | DATABASES[_alias].get("OPTIONS", {})
# The timeouts of DATABASE_CONNECTION on the server side, set by each session. Without them, a dead client's locks are
# held for two hours: the idle transaction timeout does not apply while the server waits for the rest of a round trip.
DATABASE_SESSION = _derived["DATABASE_SESSION"]
# More than FEED_MAX_BODY_BYTES: feed views check that limit, so that they can respond in the feeds' error format.
DATA_UPLOAD_MAX_MEMORY_SIZE: int = _derived["DATA_UPLOAD_MAX_MEMORY_SIZE"]
# Page requests, including files, are limited to DATA_UPLOAD_MAX_MEMORY_SIZE. These pages allow more for authorised
# users. The proxy's limits in docs/hosting/proxy.md must match.
UPLOAD_LIMITS: dict[str, int] = _derived["UPLOAD_LIMITS"]
DEFAULT_FROM_EMAIL: str = _derived["DEFAULT_FROM_EMAIL"]
SERVER_EMAIL: str = _derived["SERVER_EMAIL"]
CSRF_TRUSTED_ORIGINS: list[str] = _derived["CSRF_TRUSTED_ORIGINS"]
# Identifies us to merchants' servers, so that merchants can contact us instead of blocking us.
FETCH_USER_AGENT: str = _derived["FETCH_USER_AGENT"]

# gunicorn_conf.py reads these web server variables. They are validated here along with all the others.
for _name in ("WEB_CONCURRENCY", "WEB_THREADS", "WEB_SILENCE_SECONDS"):
    env.number(_name, default=8, at_least=1)

LOGGING_CONFIG = None  # structlog formats both our log lines and those of libraries
LOG_JSON = env.flag("LOG_JSON", default=False) or PRODUCTION  # one JSON object per line; always in production
_level = env.read("LOG_LEVEL", parsers.parse_log_level, default="INFO", example="INFO")
# `serve` shows only problems, unless you set LOG_LEVEL or the log is in JSON.
SERVE_IS_QUIET = not (LOG_JSON or env.text("LOG_LEVEL"))
env.finish()
configure_logging(json=LOG_JSON, level=_level)
