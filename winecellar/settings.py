"""All settings. What varies by machine comes from environment variables; what we promise stands below, once.

Development needs none of them. Production needs WINECELLAR_ENV=production, SECRET_KEY, ALLOWED_HOSTS, SITE_URL,
DATABASE_URL and EMAIL_URL. Nothing starts while a variable is wrong; `manage.py doctor` says what is missing.
"""

import shlex
import sys
import warnings
from datetime import timedelta
from decimal import Decimal
from email.utils import parseaddr
from pathlib import Path
from typing import Any

from jobs.default_settings import *  # noqa: F403  (Django-stubs knows the types of settings by this module)
from jobs.default_settings import MAIL_TIMEOUT
from winecellar import embedded_postgres
from winecellar.config import database_url, email_url, environment, payments_url
from winecellar.config.log_config import configure_logging

BASE_DIR = Path(__file__).resolve().parent.parent
env = environment.Environment()

PRODUCTION = env.choice("WINECELLAR_ENV", ["production", "development"], default="development") == "production"
PRODUCTION = PRODUCTION or bool(env.problems)  # after a typing error, the rest is checked as for production
DEBUG = False  # error pages of ours everywhere: a stack trace in the browser helps nobody who is not at this keyboard

# Where `manage.py backup` writes.
BACKUP_FOLDER = env.read(
    "BACKUP_FOLDER",
    environment.parse_folder,
    default=embedded_postgres.data_folder() / "backups",
    example="/var/backups/winecellar",
)
BACKUP_OLD_AFTER = timedelta(hours=26)  # as for every nightly job

# --- Promises -------------------------------------------------------------------------------------------------------

# A price change reaches the mailbox within this time. Shown on the alert page, and watched by the alarms.
ALERT_PROMISE = timedelta(minutes=5)
# A new alert is compared with the current price within this time. Shown on the alert page.
FIRST_CHECK_PROMISE = timedelta(minutes=1)
# A nightly job that has not completed for a day and two hours was missed.
NIGHTLY_HEARTBEAT_LIMIT = timedelta(hours=26)

# --- The queue, its scheduler and its alarms. jobs/default_settings.py has all other settings -----------------------

QUEUE_ROUTES = "winecellar.routes"
SCHEDULE = "winecellar.schedule"
HOOKS = "winecellar.hooks"
WORKER_LISTEN = env.flag("WORKER_LISTEN", default=True)
WORKER_LANES = env.number("WORKER_LANES", default=2, at_least=1)
SCHEDULER_RUNS_AT_ONCE = env.number("SCHEDULER_RUNS_AT_ONCE", default=3, at_least=1)
ALARM_MAIL_TO = env.parts("ALARM_MAIL_TO", environment.parse_email_addresses, default=[], example="ops@cellar.example")
ALARM_WEBHOOK_URL = env.read(
    "ALARM_WEBHOOK_URL", environment.parse_http_url, default="", example="https://hooks.example/winecellar"
)
ALARM_WEBHOOK_SECRET = env.read(
    "ALARM_WEBHOOK_SECRET",
    environment.parse_webhook_secret,
    default="",
    example="whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
)
MONITOR_PING_URL = env.read(
    "MONITOR_PING_URL", environment.parse_http_url, default="", example="https://hc-ping.com/your-ping-key"
)
MANAGE_COMMAND = (
    shlex.join([sys.executable, str(BASE_DIR / "manage.py")])
    if embedded_postgres.is_checkout()
    else shlex.join([str(Path(sys.executable).with_name("winecellar")), "manage"])
)
RUNBOOKS = BASE_DIR / ("docs/runbooks" if embedded_postgres.is_checkout() else "winecellar/runbooks")
HOT_TABLES = ["jobs_delivery", "processed_messages", "pricing_offer", "pricing_wine", "alerts_alert"]
ALLOWED_PRIVATE_SERVERS = env.parts("ALLOWED_PRIVATE_SERVERS", list, default=[], example="127.0.0.1:8026")  # for tests
TRACES_EXPORTER = env.choice("OTEL_TRACES_EXPORTER", ["otlp", "none"], default="none")
TRACES_SERVICE_NAME = env.text("OTEL_SERVICE_NAME", default="winecellar")
# The bearer token of a scrape. Without one, /metrics is open to this machine only, or to nobody.
METRICS_TOKEN = env.text("METRICS_TOKEN", default="")
METRICS_FROM_LOOPBACK = env.flag("METRICS_FROM_LOOPBACK", default=not PRODUCTION)

# --- Feeds ----------------------------------------------------------------------------------------------------

FEED_MAX_BODY_BYTES = 1_000_000  # a thousand observations of 200 bytes five times over
FEED_MAX_BATCH = 1_000
FEED_MAX_DEPTH = 16  # our contract nests three deep; a parser bomb nests a hundred thousand
FEED_CLOCK_TOLERANCE = timedelta(minutes=5)  # how far ahead of ours a merchant's clock may run
# How old a signature may be, or how far ahead: an older request may be somebody's recording.
FEED_SIGNATURE_TOLERANCE = timedelta(minutes=5)
FEED_EARLIEST = 2000  # years before are typing errors
# More than this factor up or down is held for a person: cents taken as units is a factor of a hundred.
FEED_HOLD_FACTOR = Decimal(10)
FEED_LOCK_TIMEOUT = timedelta(seconds=2)  # how long a request waits for its twin before it answers 503
FEED_REQUESTS_PER_MINUTE = env.number("FEED_REQUESTS_PER_MINUTE", default=6_000, at_least=1)  # per merchant
FEED_MAX_LIVE_KEYS = 2  # keys, and signing secrets: the old one and its successor, while a merchant rotates
FEED_ANSWER_RETENTION = timedelta(days=14)  # stored answers of idempotent requests; merchants retry for hours
# A price in other money is converted by the rate of its day, or of the last day before that had one: the longest run
# of days without, Christmas to New Year or Easter with its weekend, is four.
FEED_RATE_MAX_AGE = timedelta(days=7)
# What is kept of a body, to read it again with a mended adapter: a thousand observations of 200 bytes, and some more.
FEED_RAW_BODY_BYTES = 250_000
FEED_RAW_BODY_RETENTION = timedelta(days=14)  # as long as a dead letter that was made of it
# A shop's longest pause is taken from this period and the one before, so that a holiday counts for a while.
SHOP_RHYTHM_PERIOD = timedelta(days=28)
SHOP_RHYTHM_KNOWN_AFTER = timedelta(days=7)  # a week has all the pauses of a usual one
SHOP_SILENT_AFTER = timedelta(days=1)  # a shorter silence is no alarm, however busy the shop is
SHOP_GONE_AFTER = timedelta(days=90)  # by then somebody knows that the merchant no longer uses the shop

# --- Catalogue files (see docs/catalogues.md) ------------------------------------------------------------------

CATALOGUE_MAX_BYTES = 200_000_000  # as it is sent; a million rows of twelve columns, packed with gzip, are a quarter
CATALOGUE_MAX_TEXT_BYTES = 2_000_000_000  # unpacked: as many products at a thousand bytes each as the next allows
CATALOGUE_MAX_ROWS = 2_000_000  # no wine merchant lists as many; their ids are what a reader must hold in memory
CATALOGUE_MAX_INFLATION = 200  # times its packed size: price lists reach 30, and gzip's bombs a thousand
CATALOGUE_PIECE_BYTES = 1 << 20  # a row of the table that keeps a file; read and written one at a time
# Rows that are compared in one transaction: their wines are locked for some hundredths of a second, and no feed waits.
CATALOGUE_WINDOW = 5_000
CATALOGUE_CHUNK = 1_000  # rows that are recorded in one transaction, as many as a feed may send at once
# A worker gives a file back after so long, so that it can stop, and no merchant's file keeps the others waiting.
CATALOGUE_TURN = timedelta(seconds=5)
# Reading a file into its stage is one piece of work; the largest takes half of this on a slow host.
CATALOGUE_TIME_LIMIT = timedelta(minutes=10)
# Who works on a file renews this with every transaction; a crash delays the file by as much.
CATALOGUE_LEASE = timedelta(seconds=60)
CATALOGUE_BUSY_DELAY = timedelta(seconds=5)  # how long a file waits that finds another of its merchant being taken
# How long a file waits for one that came before it. Longer than several of the largest take; one whose command has
# become a dead letter, which alarms within minutes, holds up the others no longer.
CATALOGUE_ORDER_PATIENCE = timedelta(hours=1)
CATALOGUE_REMARKS = 1_000  # rows of one kind that a report names; the rest is counted
CATALOGUE_RETENTION = timedelta(days=14)  # the files' bytes: long enough to look at one that went wrong
CATALOGUE_REPORT_RETENTION = timedelta(days=400)  # the reports, as long as the messages that the files made
CATALOGUE_ABANDONED_AFTER = timedelta(days=1)  # nobody sends a file for longer

# --- Pictures of bottles (see docs/decisions/pictures.md) -------------------------------------------------------

FETCH_PAUSE = timedelta(seconds=2)  # between two requests to a host, over all workers: few people click faster
FETCH_LONGEST_PAUSE = timedelta(hours=6)  # the pause doubles with each failure of a host up to this
FETCH_TIMEOUT = timedelta(seconds=30)  # for a URL with its redirects; pictures take a second
# How long a request waits for its turn at a host before it lets others go first. Longer than one pause and one request.
FETCH_PATIENCE = timedelta(seconds=5)
FETCH_FIRST_PATIENCE = timedelta(minutes=2)  # the same for price lists, which go before pictures
# After so long another request may begin although the last one did not end, because its worker died.
FETCH_TURN_LIMIT = timedelta(seconds=60)
PICTURE_MAX_BYTES = 10_000_000  # photos for print have 5 MB
PICTURES_AT_ONCE = 4  # downloads per worker process, each from another host, with a database connection
# Queued for one host at a time: as many as it gets until the job runs again, after five minutes.
PICTURES_PER_HOST = 100
PICTURE_FETCH_PATIENCE = timedelta(days=1)  # a queued picture that was not fetched for so long is queued again
# After each failure in a row; the last one repeats. A wrong address is seldom corrected within the hour.
PICTURE_RETRY_DELAYS = (timedelta(hours=1), timedelta(hours=6), timedelta(days=1), timedelta(days=7))
PICTURE_REFRESH = timedelta(days=30)  # merchants sometimes replace a picture and keep its address
PICTURE_RETENTION = timedelta(days=90)  # of pictures that no wine has any more: emails in people's mailboxes show them

# --- Followed shops (see docs/prices.md) -------------------------------------------------------------------------

SOURCE_MAX_BYTES = 50_000_000  # a feed of 50,000 products, unpacked
SOURCES_AT_ONCE = 4  # shops that a worker process reads at the same time, each with a database connection
SOURCES_PER_RUN = 100  # queued every five minutes: 28,800 a day, and a new shop never waits behind all others
SOURCE_TIME_LIMIT = timedelta(minutes=30)  # 100,000 products have 400 pages, each with a pause
SOURCE_CHECK_PATIENCE = timedelta(hours=6)  # a queued check that did not happen for so long is queued again
# After each failure in a row; the last one repeats.
SOURCE_RETRY_DELAYS = (timedelta(hours=1), timedelta(hours=6), timedelta(days=1))
SOURCE_ALARM_AFTER = timedelta(days=3)  # without a complete list; a shop may be closed for a weekend
SOURCE_PREVIEW_RETENTION = timedelta(days=7)  # of shops that were looked at and not followed
# A robots.txt that forbids us for so long, in answers on several days, is no mistake: the offers end.
ROBOTS_PATIENCE = timedelta(days=3)
UNCLEAR_LISTING_RETENTION = timedelta(days=30)  # after its shop stopped offering it; if it comes back, we ask again
# Bottles' pages, which anybody with an account may add.
PAGES_AT_ONCE = 4
PAGE_TIME_LIMIT = timedelta(minutes=5)  # with a pause after robots.txt, and redirects
PAGE_PRICE_FACTOR = Decimal(4)  # a first price so far from all others is refused: a case, or a joke
PAGE_PATIENCE = timedelta(days=7)  # without an answer; then the bottle counts as sold out

# --- Alerts ---------------------------------------------------------------------------------------------------

ALERTS_PER_USER = 5_000
# A price that has fallen so far below the one that was mailed is news again, though the alert has been met all along.
ALERT_FURTHER_FALL = Decimal("0.05")
# The same news is told once in so long: merchants who change a price back and forth do so within a working day.
ALERT_COOLDOWN = timedelta(minutes=env.number("ALERT_COOLDOWN_MINUTES", default=360))
# A deleted alert can be brought back for so long, with its log; then it is gone.
ALERT_UNDO = timedelta(days=7)
# Alerts whose snooze is over that are asked about in one transaction; each locks its wine's row for as long.
ALERT_WAKE_CHUNK = 500
MAIL_BATCH = 40
MAIL_AT_ONCE = 8  # sends in flight per worker process
MAIL_SUBJECT_LONGEST = 160  # letters: what phones show of it is less, and encoded it stays far below 998 bytes a line
# How often somebody may say that an address works again which had sent mail back: each time we try costs reputation.
ADDRESS_WORKS_EVERY = timedelta(days=1)

# --- Other ways of being told (see docs/channels.md) -----------------------------------------------------------

CHANNELS_PER_USER = 5
TELEGRAM_BOT = env.read(  # the name and token of a bot
    "TELEGRAM_BOT", environment.parse_telegram_bot, default="", example="cellar_bot:12345:AAE-your-token"
)
CHANNEL_AT_ONCE = 8  # posts in flight per worker process
CHANNEL_TIMEOUT = timedelta(seconds=20)  # from connecting to the answer's headers, whatever drips between
# The pauses between the tries of a notification that a receiver does not accept: three days in all, as the Standard
# Webhooks specification recommends, so that a weekend without the receiver loses nothing.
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
CHANNEL_LONGEST_WAIT = timedelta(days=1)  # a receiver's Retry-After counts up to this
CHANNEL_GIVE_UPS = 3  # notifications given up in a row, after which the channel is switched off
CHANNEL_SECRET_OVERLAP = timedelta(days=1)  # how long an old secret signs beside its successor
ATOM_ENTRIES = 50
ATOM_RATES = "120/h/key,600/h/ip"  # readers ask every few minutes at most; several of one person's, at one address
# People whose week is reckoned in one transaction: half a second, so that a lost lock costs little.
DIGEST_CHUNK = env.number("DIGEST_CHUNK", default=1_000, at_least=1)
DIGEST_PROMISE = timedelta(hours=4)  # “on Monday morning”: by noon, at eight sends at once to everybody there is
DIGEST_LINES = 5  # of each table of a digest: what is worth reading on a Monday

# --- Cellars --------------------------------------------------------------------------------------------------

# An offer that its merchant has not confirmed for so long is no longer what somebody asks, but what somebody asked.
VALUATION_OFFER_FRESH = timedelta(days=30)
# How long a night's lines and prices are kept: “since yesterday” needs two nights, a look back at an odd one a week.
# Totals are kept for ever.
VALUATION_DETAIL_RETENTION = timedelta(days=8)
# Cellars valued in one transaction: half a second, so that a lost lock costs little and nobody waits for its rows.
VALUATION_CHUNK = env.number("VALUATION_CHUNK", default=3_000, at_least=1)
CELLAR_MAX_FILE_BYTES = 20_000_000  # a hundred thousand bottles of CellarTracker's longest rows, twice over
CELLAR_MAX_BOTTLES = 100_000  # of one person: ten times the largest private cellar that was ever auctioned
# More in one row is a column read wrongly (a price taken for a quantity), and so are files whose rows hold ...
CELLAR_MAX_PER_ROW = 1_200
# ... more than five cases each on average: 269 rows once became 450,381 bottles.
CELLAR_MAX_MEAN_PER_ROW = 60
CELLAR_PREVIEW_RETENTION = timedelta(days=1)  # how long a file that nobody confirmed is kept

# --- Purchases (see docs/purchases.md) --------------------------------------------------------------------------

# How long bottles are kept for somebody whose card is being charged: banks answer in seconds, a provider's bad quarter
# of an hour is rare, and others want the bottles too.
RESERVATION_TIME = timedelta(minutes=15)
COUNT_STOCK = "winecellar.purchases.services.count_stock"  # gets the numbers of bottles in merchants' feeds
PURCHASE_MOST_BOTTLES = 12  # a case; more is a conversation with the merchant
PURCHASES_AT_ONCE = 3  # of one person that are not paid yet, so that nobody reserves a shop empty
PAYMENT_TIMEOUT = timedelta(seconds=10)  # one exchange with the provider; up to four make one effect
PAYMENT_AT_ONCE = 16  # effects under way per worker process: a charge takes a second at most banks
PAYMENT_ASK_AGAIN = timedelta(seconds=30)  # after “pending”; the provider's report is mostly earlier
# What the provider cannot tell for so long is looked into by a person. No longer than the provider keeps our keys.
PAYMENT_PATIENCE = timedelta(days=1)
PAYMENT_REPORT_TOLERANCE = timedelta(minutes=5)  # how old a report's signature may be: an older one is a recording
PAYMENT_REPORT_RETENTION = timedelta(days=40)  # Stripe repeats a report for three days, and by hand for thirty
# A purchase under way for so long is an incident: its end takes seconds, or else its reservation's time.
PURCHASE_SLOW_AFTER = timedelta(hours=1)

# --- Accounts -------------------------------------------------------------------------------------------------

# How often, by whom (ip, key: the address typed, user), over how long. A household or an office shares one address.
ACCOUNT_RATE_LIMITS = {
    "signup": "20/h/ip",
    "login": "30/m/ip",
    # The lockout: guessing at one account, or from one place at many. A new password through the mail ends it.
    "login_failed": "10/m/ip,5/15m/key",
    # The same for a browser in which the account has signed in before: others cannot lock it out.
    "login_failed_known_device": "5/15m/key",
    # Each sends a mail to whatever address was typed, so it must not be a way of filling somebody's mailbox.
    "reset_password": "20/h/ip,3/h/key",
    "confirm_email": "1/3m/key",
    "reset_password_from_key": "20/m/ip",
    "change_password": "5/m/user",
    "manage_email": "10/m/user",
    "reauthenticate": "10/m/user",
}
# Called when somebody takes their account back, by a reset password or by confirming its address for the first time.
PAUSE_CHANNELS = "alerts.channels.services.pause_all"
ACCOUNT_EMAIL_CONFIRMATION_EXPIRE_DAYS = 3  # over a weekend
KNOWN_DEVICE_AGE = timedelta(days=400)  # the longest that browsers keep a cookie
PASSWORD_RESET_TIMEOUT = 3_600  # seconds: whoever asks is waiting for it
ACCOUNT_REAUTHENTICATION_TIMEOUT = 300  # seconds for which a password typed again counts, before what cannot be undone
# Called with user_id and email in the transaction that erases an account, for what deleting rows does not settle.
ERASURE_STEPS = ["winecellar.purchases.erasure.detach_buyer"]
MFA_TOTP_TOLERANCE = 1  # codes before and after the present one: phones' clocks are up to half a minute off
# Off in the demo only, where everybody can read the password; `check --deploy` refuses it.
STAFF_NEED_SECOND_FACTOR = env.flag("STAFF_NEED_SECOND_FACTOR", default=True)
# How many proxies of ours a request passes. Only as many entries of X-Forwarded-For are believed.
ALLAUTH_TRUSTED_PROXY_COUNT = env.number("TRUSTED_PROXY_COUNT", default=0)

# How often one person may send a form that stores rows, sends something or asks another server, by the route's name.
# Far more than anybody clicks; a script is stopped before it fills the disk. Purchases have limits of their own.
ACTION_RATES = {
    "wine": "60/m/user,1000/h/user",  # creates an alert
    "visitor-alert": "30/h/ip,5/h/key",  # sends an email to the address that a visitor typed
    "alert-add": "10/m/user,60/h/user",  # has a page on somebody's server read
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
    "channel-action": "20/m/user,100/h/user",  # sends a test to somebody's server, or makes a new secret
    "feed-open": "10/m/user,30/h/user",
    "feed-on": "10/m/user,30/h/user",
    "feed-close": "10/m/user,30/h/user",
    "card-begin": "10/m/user,30/h/user",  # each makes a page at the payment provider
    "card-remove": "10/m/user,30/h/user",
    "delivery-address": "20/m/user",
    "ship-order": "10/h/key",  # emails the buyer; counted by order
    "cellar-import": "10/m/user,60/h/user",  # reads a file of up to 20 MB
    "bottle-add": "60/m/user",
    "bottle-add-other": "60/m/user",
}

# --- Replicas (see docs/replicas.md) ---------------------------------------------------------------------------

# A replica further behind is not read from: others' changes, and one's own on another device, are at most so old.
REPLICA_MAX_LAG = timedelta(seconds=env.number("REPLICA_MAX_LAG_SECONDS", default=30))
# How often a web process notes where the primary is, to know later how old a replica is. A query of 0.1 ms each.
REPLICA_MARK_INTERVAL = timedelta(seconds=1)
# A replica that does not say in this time where it is, is not asked for the page: a busy one answers in 10 ms.
REPLICA_ANSWER_TIME = timedelta(seconds=0.5)
# A replica that failed is tried again after so long, by one page, which may wait for the connection.
REPLICA_RETRY_AFTER = timedelta(seconds=10)
REPLICA_CONNECTION = {
    "connect_timeout": 2,  # seconds, the least that libpq knows
    # A network that swallows everything in the middle of a page: noticed within about six seconds, then the primary.
    "keepalives_idle": 2,
    "keepalives_interval": 1,
    "keepalives_count": 3,
    "tcp_user_timeout": 5_000,  # milliseconds
}
# Operators decide by what they read, so they read what is so.
REPLICA_NEVER_FOR = ("/admin/",)
# Programs, which keep no cookies and look at no pages: nothing is read elsewhere, and nothing remembered.
REPLICA_NO_VISITORS = (
    "/feeds/",
    "/mail/reports/",
    "/payments/reports",
    "/pictures/",  # a replica may not have the new ones yet; browsers keep them, so they are few
    "/unsubscribe/",
    "/metrics",
    "/healthz",
    "/readyz",
)

# --- Django ---------------------------------------------------------------------------------------------------

SECRET_KEY = env.text("SECRET_KEY", default="" if PRODUCTION else "development-only-" + "0123456789abcdef" * 3)
if not SECRET_KEY.strip():
    env.refuse(
        "SECRET_KEY",
        "Not set.",
        example="the output of python3 -c 'import secrets; print(secrets.token_urlsafe(50))'",
    )
# The SECRET_KEYs before, while one is replaced: what they sealed or signed can still be read.
SECRET_KEY_FALLBACKS = env.parts("SECRET_KEY_FALLBACKS", list, default=[], example="the-old-key")
ALLOWED_HOSTS = env.parts(
    "ALLOWED_HOSTS",
    environment.parse_hosts,
    default=[] if PRODUCTION else ["localhost", "127.0.0.1", "[::1]"],
    example="cellar.example,www.cellar.example",
)
SITE_URL = env.read(
    "SITE_URL",
    environment.parse_http_url,
    default="" if PRODUCTION else "http://127.0.0.1:8000",
    example="https://cellar.example",
)
CSRF_TRUSTED_ORIGINS = [SITE_URL] if SITE_URL else []

INSTALLED_APPS = [
    "winecellar.accounts.apps.OperatorAdminConfig",
    "django.contrib.auth",
    "django.contrib.contenttypes",
    "django.contrib.sessions",
    "django.contrib.messages",
    "django.contrib.postgres",
    "django.contrib.staticfiles",
    "django.contrib.humanize",
    "allauth.account",
    "allauth.mfa",
    "anymail",
    "jobs",
    "pricing",
    "alerts",
    "winecellar.accounts",
    "winecellar.cellars",
    "winecellar.purchases",
    "winecellar.deployment",
    "winecellar.demo",
]

MIDDLEWARE = [
    "winecellar.web.middleware.MonitoringMiddleware",  # /healthz, /readyz, /metrics pass by everything else
    "winecellar.web.middleware.RequestIdMiddleware",
    "winecellar.web.middleware.DatabaseUnavailableMiddleware",
    "django.middleware.security.SecurityMiddleware",
    "winecellar.web.middleware.ContentSecurityPolicyMiddleware",
    "winecellar.web.middleware.PrivatePagesMiddleware",
    "winecellar.web.middleware.FeedsMiddleware",  # what follows is for people
    "whitenoise.middleware.WhiteNoiseMiddleware",
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.common.CommonMiddleware",
    "winecellar.web.middleware.LimitsMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "winecellar.accounts.middleware.ErasedMeanwhileMiddleware",
    "winecellar.web.reader.ReaderMiddleware",
    "django.contrib.messages.middleware.MessageMiddleware",
    "django.middleware.clickjacking.XFrameOptionsMiddleware",
    "allauth.account.middleware.AccountMiddleware",
    "winecellar.replicas.middleware.SeeYourOwnWriteMiddleware",
]

ROOT_URLCONF = "winecellar.urls"
WSGI_APPLICATION = "winecellar.wsgi.application"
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
                "alerts.views.inbox.unread_count",
            ],
            "builtins": ["winecellar.templatetags.cellar", "pricing.templatetags.pictures"],
        },
    },
]

# Without a URL it is the embedded server, for the demo, development and tests.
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
# A server whose host is gone is noticed within 25 seconds, before the leases end; else a thread that waits for its
# answer would wait for as long as the kernel likes, a quarter of an hour or for ever. A Unix socket needs none of it.
DATABASE_CONNECTION = {
    "connect_timeout": 5,  # seconds for each of the servers that the URL names
    "keepalives_idle": 10,
    "keepalives_interval": 5,
    "keepalives_count": 3,
    "tcp_user_timeout": 25_000,  # milliseconds
}
# The same from the other side: each session tells its server. Else what a host that is gone had locked stays locked for
# two hours: a transaction that idles has limits of its own, but none that waits for the rest of a round trip.
DATABASE_SESSION = {
    "tcp_keepalives_idle": DATABASE_CONNECTION["keepalives_idle"],
    "tcp_keepalives_interval": DATABASE_CONNECTION["keepalives_interval"],
    "tcp_keepalives_count": DATABASE_CONNECTION["keepalives_count"],
    "tcp_user_timeout": DATABASE_CONNECTION["tcp_user_timeout"],
}
DATABASES["default"]["OPTIONS"] = {**DATABASE_CONNECTION, **DATABASES["default"].get("OPTIONS", {})}
# The statements of jobs.lib.database.run are prepared from their fifth run on, which halves what a price costs the
# server.
# A pooler that does not keep prepared statements (PgBouncer with max_prepared_statements 0) must have it false.
PREPARED_STATEMENTS = env.flag("PREPARED_STATEMENTS", default=True)
DATABASES["default"]["OPTIONS"].setdefault("prepare_threshold", 5 if PREPARED_STATEMENTS else None)
# Streaming replicas, which pages may be read from (see docs/replicas.md). Each URL is one server, with no pool that
# changes servers behind it.
REPLICAS = {
    f"replica{n}": replica
    for n, replica in enumerate(
        env.parts("DATABASE_REPLICA_URLS", database_url.read_each, default=[], example=database_url.EXAMPLE)
    )
}
for _replica in REPLICAS.values():
    _replica.update({"CONN_MAX_AGE": None, "DISABLE_SERVER_SIDE_CURSORS": True, "TEST": {"MIRROR": "default"}})
    _replica["OPTIONS"] = {**REPLICA_CONNECTION, **_replica.get("OPTIONS", {})}
DATABASES.update(REPLICAS)
DATABASE_ROUTERS = ["winecellar.replicas.router.ReplicaRouter"] if REPLICAS else []

# The database's roles are winecellar_web and so on (see docs/security.md): a prefix for each deployment on a server.
DATABASE_ROLES = env.read("DATABASE_ROLES", environment.parse_role_prefix, default="winecellar", example="winecellar")
# A statement for a page or a feed that takes longer is ended by the server: gunicorn gives a request thirty seconds.
WEB_STATEMENT_LIMIT = timedelta(seconds=25)
# How long a migration waits for a table's lock. Everybody who comes after it waits behind it for as long ...
MIGRATION_LOCK_LIMIT = timedelta(seconds=2)
MIGRATION_LOCK_TRIES = 10  # ... and then have their turn, before it tries again.
# A host whose clock is further from the database's is named by `manage.py doctor`. Signatures allow for minutes.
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
# What counts attempts must be one for all processes and hosts, and we have Postgres only.
CACHES = {"default": {"BACKEND": "winecellar.accounts.cache.SharedCache"}}

# allauth: people are known by their address alone. The pages' names are in accounts/urls.py, the words in accounts/.
AUTHENTICATION_BACKENDS = ["allauth.account.auth_backends.AuthenticationBackend"]
ACCOUNT_ADAPTER = "winecellar.accounts.adapter.AccountAdapter"
ACCOUNT_USER_MODEL_USERNAME_FIELD = None
ACCOUNT_LOGIN_METHODS = {"email"}
ACCOUNT_SIGNUP_FIELDS = ["email*", "password1*"]
ACCOUNT_SESSION_REMEMBER = True
ACCOUNT_PREVENT_ENUMERATION = True
# Asked for when signing up, so that a known address and a new one get the same answer; see accounts/adapter.py.
ACCOUNT_EMAIL_VERIFICATION = "mandatory"
ACCOUNT_LOGIN_ON_EMAIL_CONFIRMATION = True  # in the browser that signed up, and nowhere else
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
# Allauth would not let anybody with a second factor change their address. Our form asks for a confirmed one instead.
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
    "STATIC_ROOT", environment.parse_folder, default=BASE_DIR / "staticfiles", example="/srv/winecellar/staticfiles"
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
    environment.parse_email_address,
    default="Winecellar <alerts@winecellar.example>",
    example="Winecellar <alerts@cellar.example>",
)
DEFAULT_FROM_EMAIL = MAIL_FROM
SERVER_EMAIL = MAIL_FROM
MERCHANT_CONTACT = env.read(  # where merchants ask for a feed key
    "MERCHANT_CONTACT",
    environment.parse_contact,
    default=parseaddr(MAIL_FROM)[1],
    example="merchants@cellar.example",
)
# How requests to merchants' servers name us, so that they can write to us instead of blocking us.
FETCH_USER_AGENT = f"Winecellar/1.0 (+{SITE_URL}; {MERCHANT_CONTACT})"
# A mail server or a provider's API: smtp://user:password@host:587/?tls=true, resend://key@ … (config/email_url.py).
EMAIL_URL = env.text("EMAIL_URL", default="" if PRODUCTION else "consolemail://")
_mail = env.read(
    "EMAIL_URL",
    lambda url: email_url.read(url, timeout=MAIL_TIMEOUT.total_seconds()),
    default=email_url.read("" if PRODUCTION else "consolemail://", timeout=MAIL_TIMEOUT.total_seconds()),
    example=email_url.EXAMPLE,
)
# Emails a second that the provider accepts; 0 for any number. Shared by all workers and all kinds of email.
MAIL_RATE_LIMIT = env.decimal(
    "MAIL_RATE_LIMIT", default=0.0 if "EMAIL_URL" in env.problems else email_url.rate_limit(EMAIL_URL)
)
DIGEST_OPTIONS = _mail["DIGEST_OPTIONS"]  # fields of the provider's API that only the weekly email has
EMAIL_BACKEND, ANYMAIL, EMAIL_TIMEOUT = _mail["EMAIL_BACKEND"], _mail["ANYMAIL"], _mail["EMAIL_TIMEOUT"]
EMAIL_HOST, EMAIL_PORT = _mail.get("EMAIL_HOST", "localhost"), _mail.get("EMAIL_PORT", 25)
EMAIL_HOST_USER, EMAIL_HOST_PASSWORD = _mail.get("EMAIL_HOST_USER", ""), _mail.get("EMAIL_HOST_PASSWORD", "")
EMAIL_USE_TLS, EMAIL_USE_SSL = _mail.get("EMAIL_USE_TLS", False), _mail.get("EMAIL_USE_SSL", False)
# What the provider's reports of bounces and complaints are known by. Resend: the whsec_… that it shows; Postmark:
# user:password, as in the webhook's address. Without it no report is believed.
MAIL_WEBHOOK_SECRET = env.text("MAIL_WEBHOOK_SECRET", default="")

# The payment provider: stripe://sk_live_…@ (config/payments_url.py). Empty: nothing can be bought.
PAYMENTS = env.read("PAYMENTS_URL", payments_url.read, default=None, example="stripe://sk_live_your-key@")
# What the provider's reports of payments are signed with: the whsec_… that it shows. Without it none is believed.
PAYMENTS_WEBHOOK_SECRET = env.text("PAYMENTS_WEBHOOK_SECRET", default="")

# A feed's own limit is checked by its view, which also answers in the feed's error shape.
DATA_UPLOAD_MAX_MEMORY_SIZE = 2 * FEED_MAX_BODY_BYTES
DATA_UPLOAD_MAX_NUMBER_FIELDS = 1_000
# No request to a page may be longer than DATA_UPLOAD_MAX_MEMORY_SIZE, files included, but on these pages for the people
# who may use them. The proxy's limits in docs/sizing.md must match.
UPLOAD_LIMITS = {
    "cellar-import": CELLAR_MAX_FILE_BYTES,
    "admin:pricing_cataloguefile_add": CATALOGUE_MAX_BYTES,
}
# What the rest of the form adds. A file that is a little too large still gets its error beside the field.
UPLOAD_FORM_BYTES = 5_000_000

# Whom to tell about a hole: an address or a page. Without it there is no /.well-known/security.txt.
SECURITY_CONTACT = env.read(
    "SECURITY_CONTACT", environment.parse_contact, default="", example="security@cellar.example"
)
X_FRAME_OPTIONS = "DENY"
SECURE_CONTENT_TYPE_NOSNIFF = True
SECURE_REFERRER_POLICY = "same-origin"
SESSION_COOKIE_HTTPONLY = True
SESSION_COOKIE_SAMESITE = "Lax"
CSRF_COOKIE_HTTPONLY = True
KNOWN_DEVICE_COOKIE_NAME = "known-device"
BEHIND_TLS_PROXY = env.flag("BEHIND_TLS_PROXY", default=False)
SILENCED_SYSTEM_CHECKS = ["security.W005", "security.W021"]  # they advise everybody to turn on what is off here
if PRODUCTION:
    SECURE_SSL_REDIRECT = env.flag("SECURE_SSL_REDIRECT", default=True)
    SECURE_REDIRECT_EXEMPT = [r"^feeds/"]  # a redirect would lose the body; the feed refuses plain HTTP itself
    SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https") if BEHIND_TLS_PROXY else None
    SECURE_HSTS_SECONDS = 31_536_000
    # These two concern all other sites of the domain, and browsers remember them for a year or longer.
    SECURE_HSTS_INCLUDE_SUBDOMAINS = env.flag("SECURE_HSTS_INCLUDE_SUBDOMAINS", default=False)
    SECURE_HSTS_PRELOAD = env.flag("SECURE_HSTS_PRELOAD", default=False)
    if SECURE_HSTS_PRELOAD and not SECURE_HSTS_INCLUDE_SUBDOMAINS:
        example = "SECURE_HSTS_INCLUDE_SUBDOMAINS=true"
        env.refuse("SECURE_HSTS_PRELOAD", "Browsers preload a domain only with its subdomains.", example=example)
    SESSION_COOKIE_SECURE = True
    CSRF_COOKIE_SECURE = True
    # So named, a browser takes them over TLS alone, for this host alone: no neighbour can plant one.
    SESSION_COOKIE_NAME, CSRF_COOKIE_NAME = "__Host-session", "__Host-csrf"
    KNOWN_DEVICE_COOKIE_NAME = "__Host-known-device"

# The web server's own variables. gunicorn_conf.py reads them; here they are checked with all others.
WEB_BIND = env.read("BIND", environment.parse_bind, default="127.0.0.1:8000", example="127.0.0.1:8000")
for _name in ("WEB_CONCURRENCY", "WEB_THREADS", "WEB_SILENCE_SECONDS"):
    env.number(_name, default=8, at_least=1)

LOGGING_CONFIG = None  # structlog renders our lines and the libraries' alike
_json = env.flag("LOG_JSON", default=False)
_level = env.read("LOG_LEVEL", environment.parse_log_level, default="INFO", example="INFO")
env.finish()
configure_logging(json=PRODUCTION or _json, level=_level)
