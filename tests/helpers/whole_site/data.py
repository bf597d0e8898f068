"""Adds to the demo's data until each form of the site is on some page, and each list of the admin has a row."""

import json
import re
from datetime import timedelta

from allauth.mfa.recovery_codes.internal.auth import RecoveryCodes
from django.conf import settings
from django.contrib.auth.models import Group
from django.core import mail
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from alerts.deliver.channels import services as channels
from alerts.models import Alert, AtomFeed, Suppression
from jobs.admin.base import change_url
from jobs.downtime.__init__ import SITE_WAS_OFF
from jobs.models import AuditEntry, Breaker, Incident, Redrive
from jobs.testing import published, run_job, run_pending
from pricing.corrections import services as corrections
from pricing.events import PRICE_CHANGED
from pricing.feeds import credentials
from pricing.following.sources import services as sources
from pricing.merchants import adding
from pricing.models import Availability, FetchHost, HeldPrice, IgnoredWebhook, LikelyDuplicate, Listing, PriceSource
from tests.helpers import cast
from tests.helpers.accounts import PASSWORD
from tests.helpers.catalogues.importing import go_on, received
from tests.helpers.cellars import cast as cellars
from tests.helpers.cellars.household import cast as household
from tests.helpers.cellars.photos.cast import photograph
from tests.helpers.jobs.dead_letters import make_dead_letter
from tests.helpers.pages.forms import make_browser, open_form
from tests.helpers.pasted import markup
from tests.helpers.purchases import cast as purchases
from tests.helpers.whole_site.answers import CELLAR_FILE
from tests.helpers.whole_site.walking import list_forms, open_pages
from winecellar.accounts import mailboxes
from winecellar.accounts.adapter import PASSWORD_CHOSEN_AT
from winecellar.accounts.models import BlockedMailbox, User
from winecellar.cellars.household import members
from winecellar.cellars.importing.apply import tasks
from winecellar.cellars.models import Author, Bottle, BottlePhoto, Cellar, Consumption
from winecellar.demo.data import catalogue
from winecellar.demo.data.load import load_catalogue
from winecellar.demo.incident.broken_release import publish_broken_events
from winecellar.purchases.models import LostPayment, StockItem
from winecellar.purchases.services import save_address

ACCOUNT_PAGES = [
    "/account",
    "/account/email",
    "/account/password",
    "/account/confirm-password",
    "/account/delete",
    "/account/two-step/turn-on",
]
SECOND_FACTOR_PAGES = ["/account/confirm-code", "/account/two-step/turn-off", "/account/recovery-codes/new"]
SUPERUSERS_PAGES = [
    "/",
    "/admin/",
    "/mailbox",
    "/setup/email",
    "/setup/shop",
    "/cellar/add/other",
    "/cellar/add/wn_4417",
]
VISITORS_PAGES = ["/sign-in", "/sign-up", "/new-password", "/alerts/search?q=montrose", "/wines/wn_4417?target=12"]


class Person:
    """Has opened these pages, and found their forms."""

    def __init__(self, browser: Client, starts: list[str], *, follows_links: bool = False) -> None:
        browser.raise_request_exception = False
        self.browser = browser
        self.pages = list(open_pages(browser, starts, follows_links=follows_links))
        self.forms = [form for page in self.pages for form in list_forms(page)]


def fill_site(*, bank, shop, other_shop, web_page) -> dict[str, Person]:
    """Returns the people by their roles. The superuser, who has the demo's cellar, comes last."""
    load_catalogue(now=timezone.now())
    User.objects.filter(email=catalogue.COLLECTOR.email).update(
        email="dana@winecellar.example", is_staff=True, is_superuser=True
    )
    cast.person("dana").emailaddress_set.update(email="dana@winecellar.example")
    dana, bob, nora = _sign_in("dana"), _sign_in("bob"), _sign_in("nora", confirmed=False)
    tom = _sign_in("tom")
    for name in ("dana", "tom"):
        RecoveryCodes.activate(cast.with_app(cast.person(name)))
    cast.merchant("other", "Other Merchant")
    danas_pages = [
        *_add_shops(shop, other_shop),
        *_add_alerts(dana, web_page),
        *_add_to_cellar(dana),
        *_add_purchases(bank),
        *_add_operators_work(),
    ]
    charlie = make_browser(cast.person("charlie"))
    bobs_import = household.upload(household.browser("bob"), "Wine,Vintage,Quantity\nClos Ancien,2010,1\n")
    invitation, links = household.link("dana"), _send_links()
    danas_pages += _add_waiting_work()
    save_address(buyer=cast.person("bob"), address=cast.ADDRESS)
    checkout = f"/buy/{StockItem.objects.first().pk}"
    return {
        "visitor": Person(make_browser(), [*VISITORS_PAGES, invitation, *links]),
        "member": Person(bob, [*ACCOUNT_PAGES, "/cellar/household", bobs_import, checkout]),
        "former member": Person(charlie, ["/account/password/first", "/cellar"]),
        "unconfirmed": Person(nora, ["/account", "/account/email", invitation]),
        "whose emails bounce": Person(make_browser(cast.person("sue")), ["/account"]),
        "with an app": Person(tom, [*SECOND_FACTOR_PAGES, invitation]),
        "superuser": Person(dana, [*SUPERUSERS_PAGES, *danas_pages], follows_links=True),
    }


def _sign_in(name: str, **options) -> Client:
    user = cast.person(name, **options)
    user.set_password(PASSWORD)
    user.save()
    browser = make_browser()
    open_form(browser, "/sign-in", "Sign in").send(browser, login=user.email, password=PASSWORD)
    session = browser.session
    session[PASSWORD_CHOSEN_AT] = timezone.now().timestamp()  # so that the pages of two-step sign-in don't ask for it
    session.save()
    return browser


def _work() -> None:
    FetchHost.objects.update(free_at=timezone.now() - timedelta(days=1), next_start_at=timezone.now())
    run_pending(raise_errors=False)


def _add_shops(shop, other_shop) -> list[str]:
    followed, previewed = (sources.add_source(address=each.address) for each in (shop, other_shop))
    for source in (followed, previewed):
        sources.check_now(source=source)
        _work()
    followed.refresh_from_db()
    sources.follow(source=followed, now=timezone.now())
    _work()
    previewed.refresh_from_db()
    unreadable = PriceSource.objects.create(address="https://closed.example", error="The page was not found.")
    return [
        f"/shops/merchants/{followed.merchant_id}",
        *(f"/shops/lists/{previewed.file_id}", f"/setup/list/{previewed.file_id}"),
        *(f"/shops/{unreadable.pk}", f"/setup/shop/{unreadable.pk}"),
    ]


def _add_alerts(dana: Client, web_page) -> list[str]:
    user, now = cast.person("dana"), timezone.now()
    form = open_form(dana, "/alerts/add", "", action="/alerts/add")
    pasted = form.send(dana, url=markup.show(web_page))["Location"]
    _work()
    met = Alert.objects.filter(user=user, wine="wn_4417").first()
    cast.price(str(met.target - 1), of=met.wine)
    _work()
    channels.open_feed(user_id=user.pk, now=now)
    AtomFeed.objects.update(paused_at=now)
    deleted = Alert.objects.filter(user=user).exclude(wine="wn_4417").first()
    household.browser("dana").post(f"/alerts/{deleted.pk}/delete")
    in_euros = cast.alert(owner="dana", wine=cast.wine("in_euros", name="Clos Lointain"), currency="EUR")
    return [
        pasted,
        f"/alerts/{in_euros.pk}",
        f"/alerts/{deleted.pk}",
        f"/alerts/{met.pk}",
        "/alerts/search?q=montrose",
        "/wines/wn_4417?target=12",
    ]


def _add_to_cellar(dana: Client) -> list[str]:
    cellar = Cellar.objects.get(owner=cast.person("dana"))
    cellars.bottle(inside=cellars.cellar("bob"))
    for name in ("bob", "charlie"):
        household.member(name, of="dana")
    charlie = household.browser("charlie")
    charlie.post("/cellar/add/other", {"name": "Clos Neuf", "vintage": "2016", "quantity": "2", "size_ml": "75 cl"})
    former = Author.objects.get(cellar=cellar, user=cast.person("charlie"))
    members.remove(cellar=cellar, author_id=former.pk, by_id=cellar.owner_id, now=timezone.now())
    unsure = Bottle.objects.create(
        cellar=cellar,
        name="Montrose",
        quantity=6,
        on_order=6,
        guess_id="wn_4417",
        keys=["unsure"],
        own_value=20,
        own_currency="USD",
    )
    BottlePhoto.objects.create(bottle=unsure, small=b"small", large=b"large")
    drunk = Consumption.objects.filter(cellar=cellar).first()
    note = Consumption.objects.create(cellar=cellar, name="Clos Vieux", quantity=1, note="Superb")
    client = household.browser("dana")
    imported = household.accept(client, household.upload(client, "Wine,Vintage,Quantity\nClos Ancien,2010,1\n"))
    preview, photo = household.upload(client, CELLAR_FILE), photograph(client)
    return [
        *(imported, preview, f"{preview}/columns", photo, f"{photo}/add"),
        *(f"/cellar/diary/{entry.pk}" for entry in (drunk, note)),
        f"/cellar/bottles/{unsure.pk}/edit",
        f"/cellar/wines/bottle/{unsure.pk}?photo={photo.rpartition('/')[2]}",
    ]


def _add_purchases(bank) -> list[str]:
    item = StockItem.objects.filter(on_hand__gt=6, currency="USD").first()
    purchase = purchases.buy(purchases.buyer(bank, "dana"), item)
    run_pending(*purchases.SUBSCRIPTIONS)
    LostPayment.objects.create(reference="lost", intent_id="pi_1", is_charged=True, found_at=timezone.now())
    return [f"/buy/{item.pk}?after={purchase.reference}", f"/purchases/{purchase.pk}"]


def _add_operators_work() -> list[str]:
    now, merchant, wine = timezone.now(), cast.merchant(), cast.wine()
    publish_broken_events(merchant, count=3, broken=1)
    run_pending("price-history", raise_errors=False)
    file = go_on(received(merchant, b"title,price\nClos Neuf 2016,20.00\n", send=True))
    price_list = [b"Wine,Price incl. VAT (EUR)\nClos Neuf 2016,20.00\n"]
    draft = adding.upload(merchant_name="Cave Essai", name="list.csv", data=price_list, by="", now=now)
    run_job("due-sources")
    credentials.create_key(merchant=merchant, note="", now=now)
    credentials.create_secret(merchant=merchant, kind="shopify", note="", now=now)
    open_incident = Incident.objects.create(
        alarm="dead-letters", subject="price-history", since=now, opened_at=now, last_true_at=now
    )
    over = Incident.objects.create(alarm=SITE_WAS_OFF, since=now, opened_at=now, last_true_at=now)
    Breaker.objects.create(name="bank", failed=5, opened_at=now, probe_at=now, last_failed_at=now, reason="401")
    HeldPrice.objects.create(merchant=merchant, wine=wine, price_usd=1, occurred_at=now, reason="far")
    twin, merged = cast.wine("twin", name="Montrose"), cast.wine("merged", name="Chateau Montrose")
    cast.described(twin, merged)
    corrections.merge(wine_id=merged.pk, into_id=wine.pk, now=now)
    LikelyDuplicate.objects.get_or_create(wine=twin, other=wine)
    household.browser("bob").post(f"/wines/{wine.pk}/report/{merchant.pk}")
    Group.objects.create(name="Helpers")
    Availability.objects.create(wine=wine, merchant_id=merchant.pk, observed_at=now, event_id="evt_gone")
    IgnoredWebhook.objects.create(merchant=merchant, system="shopify", count=1, last_topic="orders", last_at=now)
    BlockedMailbox.objects.create(sha256="0" * 64, since=now)
    sue = cast.person("sue")
    Suppression.objects.create(user=sue, address=sue.email, why="bounced", since=now)
    listed = Listing.objects.exclude(wine=None).first().wine_id
    unmatched = Listing.objects.create(merchant=merchant, source_id="red", title="Red", name="red", pack=1, size_ml=750)
    return [
        change_url(Listing, unmatched.pk),
        *("/shops/upload", f"/shops/lists/{draft.pk}", f"/shops/merchants/{merchant.pk}"),
        f"/admin/pricing/cataloguefile/{file.pk}/change/",
        *(f"/admin/pricing/correction/{page}/{wine.pk}/" for page in ("merge", "family")),
        f"/admin/pricing/correction/move/{listed}/",
        f"/admin/pricing/wine/{cast.wine('unused', name='Clos Perdu').pk}/delete/",
        "/admin/pricing/merchant/mch_other/delete/",
        f"/admin/jobs/incident/{over.pk}/change/",
        f"/admin/jobs/incident/{open_incident.pk}/change/",
        f"/wines/{wine.pk}/report/{merchant.pk}",
    ]


def _add_waiting_work() -> list[str]:
    """Adds what must stay in the queue."""
    now, operator = timezone.now(), household.browser("dana")
    channel, _ = channels.add_webhook(user_id=cast.person("dana").pk, url="https://hooks.example/first", now=now)
    channels.send_test(channel=channel, now=now)
    event = published(PRICE_CHANGED)[0]
    body = json.loads(json.dumps(event.body, default=float))
    letters = [make_dead_letter(number, body=body, key=event.key) for number in (1, 2)]
    redriven, waiting = (f"/admin/jobs/deadletter/decide/redrive/?ids={letter.pk}" for letter in letters)
    open_form(operator, redriven, "Redrive").send(operator, note="Fixed")
    task = tasks.renew_statistics.enqueue()
    return [
        waiting,
        "/admin/jobs/taskrecord/",
        f"/admin/jobs/taskrecord/?name={task.id}",
        change_url(Redrive, Redrive.objects.get().pk),
        change_url(AuditEntry, AuditEntry.objects.latest("pk").pk),
        change_url(LikelyDuplicate, LikelyDuplicate.objects.first().pk),
        *map(
            reverse, ["admin:jobs_metrics", "admin:jobs_operations_part", "admin:jsi18n", "admin:password_change_done"]
        ),
    ]


def _send_links() -> list[str]:
    """Returns the links of all emails, after a visitor has asked for an account, a password and an alert."""
    visitor = Client()
    visitor.post("/sign-up", {"email": "ida@mailbox.example", "password1": PASSWORD})
    Client().post("/new-password", {"email": "alice@mailbox.example"})
    Client().post("/wines/wn_4417/alert", {"email": "otto@mailbox.example", "target": "12"})
    run_pending(raise_errors=False)
    links = re.findall(rf"{re.escape(settings.SITE_URL)}(/[^\s>]+)", " ".join(each.body for each in mail.outbox))
    blocking = mailboxes.SIGNER.sign(mailboxes.hash_mailbox("ida@mailbox.example"))
    return [*sorted(set(links)), f"/unsubscribe/mailbox/{blocking}"]
