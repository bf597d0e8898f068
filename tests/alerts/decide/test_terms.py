"""Which offers count for a person: by their terms, by where the shop delivers, and by the vintage."""

from decimal import Decimal

import pytest
from django.test import Client
from django.urls import reverse

from alerts.models import Alert
from pricing.models import Wine
from pricing.terms import Basis, Terms
from tests.helpers.alerts.market import ask, emails, page, plain, sell, sell_out, set_rates, shop, subjects
from tests.helpers.cast import described, person, wine
from winecellar.accounts.models import User

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.fixture(autouse=True)
def _rates():
    set_rates(1)


def signed_in():
    client = Client()
    client.force_login(person())
    return client


@pytest.mark.parametrize("terms", [Terms(), Terms(Basis.IN_BOND, 12, True), Terms(bottles=6), Terms(gift_box=True)])
def test_terms_are_read_from_their_key(terms):
    assert Terms.parse(terms.key) == terms


@pytest.mark.parametrize("key", ["in_bond,", "case_1", "case_6,in_bond", "case_1000", "gift_box\n", "duty_paid"])
def test_other_texts_are_no_terms(key):
    with pytest.raises(ValueError, match="not terms"):
        Terms.parse(key)


def test_a_wine_is_not_called_out_of_stock_if_its_offers_do_not_count():
    sell("GB", "115.00", terms="in_bond")
    anywhere, elsewhere = ask("180"), ask("180", merchant=shop("DE"))
    assert subjects() == []
    assert anywhere.decisions.get().reason == "The wine is in stock, but no offer counts for this alert."
    assert elsewhere.decisions.get().reason == "Out of stock right now."


@pytest.mark.expensive
def test_emails_and_pages_of_a_percentage_name_no_price_as_the_persons_own():
    sell("DE", "161.10", days_ago=1)
    alert = ask(kind=Alert.Kind.PERCENT, percent=Decimal(10))
    assert subjects() == []
    sell("DE", "146.00"), sell("DE", "144.00")
    [first] = emails()
    assert plain(first.subject) == "Ch. Montrose 2016 is €144.00 at Shop DE, down 10% or more"
    assert "You asked us to email you when this wine drops by 10%." in first.body
    sell("DE", "142.00"), sell("DE", "130.00")
    [second] = emails()
    assert plain(second.subject).endswith("down 9.7% since your last alert")
    for text in ("144.99", "Previous price"):
        assert text not in first.body + second.body + page("/notifications", user=person())
    assert "10% drop, to €144.99 or less" in page(f"/alerts/{alert.pk}", user=person())


@pytest.mark.slow
def test_a_price_without_tax_is_listed_and_counts_only_for_those_who_ask():
    sell("DE", "189.00", days_ago=20)
    ask("180"), ask("180", owner="bob", includes_untaxed=True)
    assert subjects() == []
    sell("GB", "115.00", terms="in_bond")
    [email] = emails()
    assert (email.to, plain(email.subject)) == (
        ["bob@winecellar.example"],
        "Ch. Montrose 2016 is ≈ €135.29 (£115.00) in bond, at Shop GB, below your €180.00",
    )
    sell("GB", "140.00", tax="included")
    [email] = emails()
    assert email.to == ["alice@winecellar.example"]
    assert "Shop’s price: £140.00, with tax" in email.body
    assert "this is the lowest price we’ve seen" in email.body
    shown = page()
    assert "≈ €164.71 £140.00 at Shop GB" in shown
    assert "≈ €135.29 £115.00 in bond" in shown
    assert "Lowest price we’ve seen: ≈ €164.71 (£140.00)" in shown
    assert "≈ €135.29 £115.00 in bond, at Shop GB" in page("/wines/wn_4417?untaxed=yes")
    User.objects.update(includes_untaxed=True)
    assert "≈ €135.29 £115.00 in bond, at Shop GB" in page("/wines", user=person())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("country", "fields", "counts"),
    [
        ("US", {}, True),
        ("DE", {}, False),
        ("GB", {"currency": "USD"}, False),
    ],
)
def test_a_price_without_sales_tax_is_ordinary_and_one_without_vat_is_not(country, fields, counts):
    ask("500")
    sell(country, "100.00", tax="excluded", **fields)
    assert len(emails()) == counts
    assert ("without sales tax" if counts else "Only without tax") in page()
    assert ("Only without tax" in page("/wines")) is not counts


@pytest.mark.slow
def test_a_case_counts_by_the_bottle_unless_the_alert_is_for_single_bottles():
    sell("DE", "299.00", days_ago=1)
    ask("280"), ask("280", owner="bob", includes_cases=False)
    assert subjects() == []
    sell("GB", "1200.00", terms="case_6", url="https://gb.example/case")
    [email] = emails()
    assert email.to == ["alice@winecellar.example"]
    assert "≈ €235.29 (£200.00) per bottle, in a case of 6, at Shop GB" in plain(email.subject)
    assert "Shop’s price: £200.00 per bottle, in a case of 6 (£1,200.00 a case)" in email.body
    link = email.body.partition("Go to Shop GB: ")[2].split()[0]
    assert Client().get(link)["Location"] == "https://gb.example/case"


def test_a_wine_that_is_sold_only_by_the_case_is_found_in_stock():
    sell("DE", "240.00", terms="case_6")
    emails()
    assert "€40.00 per bottle, in a case of 6, at Shop DE" in page("/wines?q=montrose&stock=on&high=40&shop=shop+de")


@pytest.mark.slow
def test_a_case_that_returns_twice_at_one_price_is_emailed_as_back_in_stock_twice():
    sell("GB", "480.00", days_ago=1, terms="case_6")
    sell_out("GB", terms="case_6")
    ask(kind=Alert.Kind.BACK, currency="GBP")
    for _ in range(2):
        assert subjects() == []
        sell("GB", "480.00", terms="case_6")
        assert subjects() == ["Ch. Montrose 2016 is £80.00 per bottle, in a case of 6, at Shop GB, back in stock"]
        sell_out("GB", terms="case_6")


@pytest.mark.slow
def test_one_shops_offers_end_and_return_independently():
    sell("GB", "100.00", days_ago=1)
    sell("GB", "480.00", days_ago=1, terms="case_6")
    alert = ask("90", currency="GBP")
    assert len(emails()) == 1
    sell_out("GB")
    emails()
    assert Alert.objects.get(pk=alert.pk).state == "fired"
    sell("GB", "100.00")
    sell_out("GB", terms="case_6")
    assert subjects() == []
    assert Alert.objects.get(pk=alert.pk).state == "armed"
    assert "£100.00 at Shop GB" in page(zone="Europe/London")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sent", "options"),
    [
        ({}, (False, True, False)),
        (
            {"any_vintage": ["no", "yes"], "includes_cases": "no", "includes_untaxed": ["no", "yes"]},
            (True, False, True),
        ),
    ],
)
def test_the_form_includes_cases_unless_that_is_unticked(sent, options):
    client = signed_in()
    client.post(f"/wines/{wine().pk}", {"target": "90", **sent})
    client.post(f"/alerts/{Alert.objects.get().pk}/edit", {"target": "80"})
    alert = Alert.objects.get()
    assert (alert.target, alert.any_vintage, alert.includes_cases, alert.includes_untaxed) == (80, *options)


@pytest.mark.slow
def test_a_shop_that_does_not_deliver_is_listed_apart_and_fires_no_alert():
    shop("GB", delivers_to=["GB", "IE"])
    for name, zone in (("alice", "Europe/Berlin"), ("bob", "Europe/Dublin"), ("charlie", "")):
        User.objects.filter(pk=person(name).pk).update(time_zone=zone)
        ask("180", owner=name)
    sell("DE", "189.00", days_ago=1)
    sell("GB", "115.00")
    assert sorted(email.to[0] for email in emails()) == ["bob@winecellar.example", "charlie@winecellar.example"]
    for shown in (page(zone="Europe/Berlin"), page(zone="", accept_language="de-DE,de;q=0.9")):
        headline, _, apart = shown.partition("No delivery to Germany")
        assert "189,00 € at Shop DE" in headline
        assert "115,00 £" not in headline
        assert "115,00 £" in apart
    assert "£115.00 at Shop GB" in page(zone="Europe/London")


@pytest.mark.expensive
def test_alerts_follow_their_owner_to_another_country():
    shop("GB", delivers_to=["GB"])
    User.objects.filter(pk=person().pk).update(time_zone="Europe/Berlin")
    sell("GB", "115.00")
    ask("180")
    assert subjects() == []
    assert "Not available here" in page()
    settings = {"time_zone": "Europe/Berlin", "region": "auto", "currency": "EUR"}
    signed_in().post(reverse("reader-settings"), settings | {"country": "GB"})
    assert len(emails()) == 1
    signed_in().post(reverse("reader-settings"), settings | {"country": "FR"})
    assert subjects() == []
    assert Alert.objects.get().state == "armed"


def tignanello(vintage, **fields):
    facts = {"name": "Tignanello", "producer": "Antinori", "vintage": vintage} | fields
    described(one := wine(f"t{vintage}{len(fields)}", **facts))
    return one


@pytest.mark.slow
def test_an_alert_for_any_vintage_fires_for_one_that_appears_later():
    sell("DE", "159.00", of=tignanello(2021), days_ago=1)
    alert = ask("150", of=tignanello(2021), any_vintage=True)
    ask("150", of=tignanello(2021), owner="bob")
    assert subjects() == []
    sell("DE", "75.00", of=tignanello(2022, size_ml=375))
    sell("DE", "9.00", of=tignanello(2022, producer="Other", colour="white"))
    assert subjects() == []
    sell_out("DE", of=tignanello(2021))
    sell("DE", "141.00", of=tignanello(2022))
    [email] = emails()
    assert email.subject == "Antinori Tignanello 2022 is €141.00 at Shop DE, below your €150.00"
    assert f"/wines/{tignanello(2022).pk}/shop" in email.body
    assert "when any vintage of this wine costs €150.00 or less" in email.body
    assert "2022 vintage at Shop DE" in page(f"/alerts/{alert.pk}", user=person())
    assert "Tignanello 2022 is €141.00" in page("/notifications", user=person())
    sell("DE", "170.00", of=tignanello(2021))
    sell("DE", "140.00", of=tignanello(2021))
    assert sorted(email.to for email in emails()) == [["alice@winecellar.example"], ["bob@winecellar.example"]]


@pytest.mark.slow
def test_a_new_alert_for_any_vintage_sends_one_email_with_those_at_its_price():
    for vintage, amount in ((2019, "149.00"), (2020, "139.00"), (2021, "159.00")):
        sell("DE", amount, of=tignanello(vintage))
    ask("150", of=tignanello(2021), any_vintage=True)
    assert subjects() == ["Antinori Tignanello 2020 is €139.00, and 1 more wine"]


@pytest.mark.slow
def test_a_low_of_any_vintage_is_below_those_of_all_of_them():
    sell("DE", "120.00", of=tignanello(2019), days_ago=9)
    sell_out("DE", of=tignanello(2019), days_ago=8)
    sell("DE", "159.00", of=tignanello(2021), days_ago=7)
    ask(of=tignanello(2021), kind=Alert.Kind.LOW, any_vintage=True)
    assert subjects() == []
    sell("DE", "130.00", of=tignanello(2021))
    assert subjects() == []
    sell("DE", "119.00", of=tignanello(2022))
    assert subjects() == ["Antinori Tignanello 2022 is €119.00 at Shop DE, the lowest price we’ve seen"]


@pytest.mark.slow
def test_an_alert_for_any_vintage_follows_a_new_name():
    ask("150", of=tignanello(2021), any_vintage=True)
    Wine.objects.update(name="Tignanello Toscana")
    described(*Wine.objects.all())
    assert subjects() == []
    sell("DE", "141.00", of=tignanello(2022, name="Tignanello Toscana"))
    assert len(emails()) == 1
