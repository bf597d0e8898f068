"""Offers, held prices and history follow a merge, a move and their undo."""

import io
import random
from datetime import timedelta
from decimal import Decimal
from unittest.mock import Mock

import pytest
from django.core.management import call_command
from django.utils import timezone

from jobs import maintenance
from jobs.dead_letters import services as dead_letters
from jobs.dead_letters.filters import Selection
from jobs.errors import PermanentError
from jobs.models import DeadLetter, LoggedMessage
from jobs.models.dead_letters import DeadLetterDecision
from jobs.queue import ledger
from jobs.testing import run_pending
from pricing.corrections.errors import CorrectionError
from pricing.currencies.display_currency import current_reader
from pricing.history import daily_store, price_history, reduction_store, removing
from pricing.models import (
    AnyOffer,
    Availability,
    Correction,
    HeldPrice,
    Listing,
    MovedPrice,
    PriceHistory,
    Reduction,
    RemovedPrice,
    Wine,
    WineAlias,
    WineDocument,
    WinePicture,
)
from pricing.offers.selectors import load_offers
from pricing.selectors import CHART_PERIOD, read_prices
from tests.helpers import cast
from tests.helpers.corrections.shops import (
    A,
    B,
    assert_rebuilds_the_same,
    everything,
    history,
    merge,
    move,
    offers,
    sell,
    summary,
    undo,
    work,
)
from tests.helpers.jobs.dead_letters import make_dead_letter
from tests.helpers.pricing.observed import load_rates


def chart_steps(wine_id):
    now = timezone.now()
    since = now - CHART_PERIOD
    return read_prices(wine_id, load_offers([wine_id], earlier=since), current_reader(), since=since, now=now).steps()


@pytest.mark.slow
def test_a_merge_gives_offers_history_and_lows_to_the_wine_that_stays():
    sell("x", A, 140, days_ago=20)
    sell("x", A, None, days_ago=15)
    sell("x", A, 180, days_ago=10)
    sell("y", B, 200, days_ago=5)
    work()
    merge()
    assert (offers(A), offers(B)) == ({}, {"x": 180, "y": 200})
    assert (history(A), history(B)) == ([], [140, 180, 200])
    assert set(Availability.objects.values_list("wine", flat=True)) == {B}
    work()
    assert (summary(A), summary(B)) == ((None, None), (140, 180))
    assert list(WineDocument.objects.values_list("wine", "offers", "best_usd")) == [(B, 2, 180)]
    assert_rebuilds_the_same()


@pytest.mark.slow
def test_a_move_takes_the_wrong_shops_prices_out_of_the_first_wines_history():
    sell("y", A, 300, days_ago=20)
    sell("x", A, 35, days_ago=2, arrives=True)
    work()
    reduction_store.check_wines([A], now=timezone.now())
    assert Reduction.objects.get().usual_price == 300
    new = move("x", None).target_id
    work()
    assert (offers(A), history(A), summary(A)) == ({"y": 300}, [300], (300, 300))
    assert (offers(new), history(new), summary(new)) == ({"x": 35}, [35], (35, 35))
    assert not Reduction.objects.exists()
    assert WineDocument.objects.get(wine=new).best_usd == 35
    assert_rebuilds_the_same()


@pytest.mark.slow
@pytest.mark.parametrize("first", ["price-history", "analytics-rollup"])
def test_prices_that_are_still_queued_follow_whichever_subscription_is_behind(first):
    sell("y", A, 300, days_ago=20)
    sell("x", A, 35, days_ago=3)
    sell("x", A, 40, days_ago=2)
    move("x")
    sell("x", A, 45)
    run_pending(first)
    work()
    assert (history(A), summary(A)) == ([300], (300, 300))
    assert (history(B), summary(B)) == ([35, 40, 45], (35, 45))


@pytest.mark.slow
@pytest.mark.parametrize("order", [("price-history", "analytics-rollup"), ("analytics-rollup", "price-history")])
def test_a_price_that_is_redriven_after_a_merge_goes_to_the_wine_that_stays(order, monkeypatch):
    sell("x", A, 140, days_ago=20)
    with monkeypatch.context() as broken:
        broken.setattr(price_history, "_append", Mock(side_effect=PermanentError("a bug")))
        broken.setattr(daily_store, "_save", Mock(side_effect=PermanentError("a bug")))
        with pytest.raises(PermanentError):
            run_pending()
    sell("x", A, 180, days_ago=10)
    merge()
    run_pending()
    for name in order:
        selection = Selection(ids=(DeadLetter.objects.get(subscription_name=name).pk,))
        kind = DeadLetterDecision.REDRIVE
        dead_letters.redrive(selection=selection, kind=kind, by="dora", note="mended", now=timezone.now())
        run_pending()
    assert (history(A), history(B)) == ([], [140, 180])
    assert (summary(A), summary(B)) == ((None, None), (140, 180))


@pytest.mark.slow
def test_a_rebuild_of_one_wine_restores_prices_that_are_logged_under_another():
    sell("x", A, 140)
    merge()
    work()
    PriceHistory.objects.all().delete()
    call_command("rebuild", "price-history", "--wine", B, stdout=io.StringIO(), stderr=io.StringIO())
    assert (history(A), history(B)) == ([], [140])


@pytest.mark.slow
def test_a_removed_price_stays_removed_and_can_be_restored_at_its_new_wine():
    sell("x", A, 90)
    sell("x", A, 180)
    work()
    wrong = PriceHistory.objects.get(price_usd=90).event_id
    removing.remove_prices(wine_id=A, event_ids=[wrong], now=timezone.now())
    merge()
    work()
    assert_rebuilds_the_same()
    assert (history(B), RemovedPrice.objects.get().wine_id) == ([180], B)
    removing.restore_prices(wine_id=B, event_ids=[wrong])
    assert history(B) == [90, 180]


@pytest.mark.cases(3)
@pytest.mark.slow
@pytest.mark.parametrize("correct", [merge, lambda: move("x")])
@pytest.mark.parametrize("own_price", [None, 100, 180, 250])
def test_an_undo_restores_everything(correct, own_price):
    load_rates("2020-01-01", USD="2")
    sell("x", A, 190, days_ago=9)
    sell("x", A, 180, days_ago=8)
    sell("y", A, 210, days_ago=7)
    sell("z", B, 200, days_ago=6)
    if own_price:
        sell("x", B, own_price, days_ago=5)
    work()
    before, low = everything(), summary(B)
    correction = correct()
    work()
    assert offers(B)["x"] == min(180, own_price or 180)
    undo(correction)
    work()
    assert (offers(A), summary(A), summary(B)) == ({"x": 180, "y": 210}, (180, 180), low)
    if own_price != 250:  # then the cheaper price was published once more
        assert everything() == before
    assert not Wine.objects.exclude(retired_at=None, merged_into=None).exists()
    assert_rebuilds_the_same()


@pytest.mark.slow
def test_prices_since_a_merge_go_back_with_their_shop():
    sell("x", A, 35)
    sell("y", B, 300)
    correction = merge()
    sell("x", A, 30)
    sell("y", B, 290)
    work()
    undo(correction)
    work()
    assert (history(A), history(B)) == ([35, 30], [300, 290])
    assert (summary(A), summary(B)) == ((30, 30), (290, 290))
    assert_rebuilds_the_same()


@pytest.mark.expensive
def test_the_chart_ends_with_the_cheaper_price_of_a_shop_that_sold_both_wines():
    sell("x", A, 150, days_ago=9)
    sell("x", B, 200, days_ago=5)
    work()
    merge()
    sell("x", A, 160, days_ago=1)
    work()
    steps = chart_steps(B)
    assert [step.price for step in steps if step.at < timezone.now() - timedelta(days=2)][-1] == 150


@pytest.mark.slow
def test_a_product_that_a_shop_has_listed_anew_is_in_stock_after_the_merge():
    sell("x", B, 200, days_ago=20)
    sell("x", B, None, days_ago=15)
    sell("x", A, 190, days_ago=10)
    merge()
    work()
    [offer] = load_offers([B], earlier=timezone.now() - timedelta(days=12)).of(B)
    assert (offer.price, offer.earlier) == (190, None)
    assert list(Availability.objects.order_by("observed_at").values_list("price_usd", flat=True)) == [None, 190]


@pytest.mark.slow
def test_a_dearer_product_gives_a_sold_out_wine_its_price():
    sell("x", B, 310)
    sell("x", B, None)
    sell("x", A, 300, listing="dear")
    sell("x", A, 35, listing="cheap")
    move("x", listing="dear")
    assert (offers(A), offers(B)) == ({"x": 35}, {"x": 300})


@pytest.mark.slow
@pytest.mark.parametrize(("leaving", "first", "second"), [("cheap", [300], [40, 35]), ("dear", [40, 35], [300])])
def test_two_products_of_one_shop_are_divided(leaving, first, second):
    sell("x", A, 300, listing="dear", days_ago=9)
    sell("x", A, 40, listing="cheap", days_ago=8)
    sell("x", A, 35, listing="cheap", days_ago=7)
    work()
    correction = move("x", listing=leaving)
    work()
    assert (offers(A), offers(B)) == ({"x": first[-1]}, {"x": second[-1]})
    assert (set(history(A)), set(history(B))) == (set(first), set(second))
    assert summary(A) == (first[-1], first[-1])
    undo(correction)
    work()
    assert (offers(A), offers(B), history(B), summary(A)) == ({"x": 35}, {}, [], (35, 35))
    assert_rebuilds_the_same()


@pytest.mark.slow
def test_the_prices_of_a_product_that_is_sold_out_leave_too():
    sell("x", A, 35, listing="cheap", days_ago=9)
    sell("x", A, None, listing="cheap", days_ago=8)
    sell("x", A, 300, listing="dear", days_ago=7)
    work()
    move("x", listing="cheap")
    work()
    assert (offers(A), summary(A)) == ({"x": 300}, (300, 300))
    assert (offers(B), summary(B)) == ({"x": None}, (35, None))


@pytest.mark.slow
def test_a_held_price_follows_its_listing_and_is_not_published():
    sell("x", A, 300, listing="dear")
    sell("x", A, 3, listing="typo")
    correction = move("x", listing="typo")
    assert (HeldPrice.objects.get().wine_id, offers(A), offers(B)) == (B, {"x": None}, {})
    undo(correction)
    merge()
    assert (HeldPrice.objects.get().wine_id, offers(B)) == (B, {"x": None})


@pytest.mark.slow
def test_a_price_in_euros_keeps_its_currency_when_an_offer_is_divided():
    load_rates(str(timezone.now().date() - timedelta(days=2)), USD="2")
    sell("x", A, 150, listing="dear", currency="EUR")
    sell("x", A, 20, listing="cheap", currency="EUR")
    move("x", listing="cheap")
    rows = AnyOffer.objects.order_by("wine").values_list("wine", "price_usd", "native_price", "native_currency")
    assert list(rows) == [(A, 300, 150, "EUR"), (B, 40, 20, "EUR")]


@pytest.mark.slow
def test_undoing_a_move_to_a_new_wine_merges_that_wine_into_the_first():
    sell("x", A, 35)
    correction = move("x", None)
    undo(correction)
    assert (Wine.objects.get(pk=correction.target_id).merged_into_id, offers(A)) == (A, {"x": 35})


@pytest.mark.slow
def test_a_new_wine_that_another_shop_sells_by_now_outlasts_the_undo():
    sell("x", A, 35)
    correction = move("x", None)
    sell("y", correction.target_id, 36)
    undo(correction)
    assert (offers(A), offers(correction.target_id)) == ({"x": 35}, {"y": 36})


@pytest.mark.expensive
def test_merged_wines_lead_to_the_last_wine_directly_and_are_undone_in_reverse_order():
    cast.wine("c")
    sell("x", A, 35)
    first, second = merge(A, B), merge(B, "wn_c")
    assert dict(Wine.objects.values_list("pk", "merged_into")) == {A: "wn_c", B: "wn_c", "wn_c": None}
    with pytest.raises(CorrectionError, match="Undo the later correction first"):
        undo(first)
    undo(second)
    assert dict(Wine.objects.values_list("pk", "merged_into")) == {A: B, B: None, "wn_c": None}
    undo(first)
    with pytest.raises(CorrectionError, match="already undone"):
        undo(first)
    work()
    assert history(A) == [35]
    assert_rebuilds_the_same()


@pytest.mark.parametrize(
    ("source", "target", "reason"),
    [
        ({"size_ml": 1500}, {}, "different bottle sizes"),
        ({"vintage": 2015}, {}, "different vintages"),
        ({"vintage": None}, {}, "different vintages"),
        ({}, {"vintage": None, "vintage_unknown": True}, "whose vintage is stated"),
        ({}, {"retired_at": cast.NOW}, "no longer listed"),
    ],
)
def test_wines_that_cannot_be_one_are_not_merged(source, target, reason):
    with pytest.raises(CorrectionError, match=reason):
        merge(cast.wine("c", **source).pk, cast.wine("d", **target).pk)
    assert not Correction.objects.exists()


@pytest.mark.slow
@pytest.mark.parametrize("vintage", [2016, None])
def test_a_wine_without_a_stated_vintage_can_be_merged_into_any(vintage):
    merge(cast.wine("c", vintage=None, vintage_unknown=True).pk, cast.wine("d", vintage=vintage).pk)
    assert Wine.objects.get(pk="wn_c").merged_into_id == "wn_d"


@pytest.mark.parametrize(("to_id", "reason"), [(A, "another wine"), ("wn_none", "no wine"), ("wn_c", "2015")])
def test_a_listing_is_not_moved_to_a_wine_that_it_cannot_be(to_id, reason):
    cast.wine("c", vintage=2015)
    sell("x", A, 35)
    with pytest.raises(CorrectionError, match=reason):
        move("x", to_id)
    assert offers(A) == {"x": 35}


@pytest.mark.slow
def test_names_follow_a_correction():
    sell("x", A, 35)
    WineAlias.objects.all().delete()
    WineAlias.objects.create(wine_id=A, merchant_id="mch_x", source_id=A, title="of x")
    WineAlias.objects.create(wine_id=A, merchant_id="mch_y", source_id=A, title="of y")

    def names():
        return dict(WineAlias.objects.values_list("title", "wine"))

    correction = merge()
    assert names() == {"of x": B, "of y": B, "Ch. Montrose": B}
    undo(correction)
    assert names() == {"of x": A, "of y": A}
    move("x")
    assert names() == {"of x": B, "of y": A}


@pytest.mark.expensive
def test_a_picture_follows_the_shop_that_it_is_from():
    url = "https://x.example/bottle.jpg"
    sell("x", A, 35, offer_details={"image_url": url})
    sell("y", A, 300)
    WinePicture.objects.create(wine_id=A, url=url, due_at=timezone.now())
    for correct in (merge, lambda: move("x")):
        correction = correct()
        assert WinePicture.objects.get().wine_id == B
        undo(correction)
        assert WinePicture.objects.get().wine_id == A
    move("y")
    assert WinePicture.objects.get().wine_id == A
    WinePicture.objects.create(wine_id=B, url="https://y.example/bottle.jpg", due_at=timezone.now())
    move("x")
    assert list(WinePicture.objects.values_list("wine", "url")) == [(B, "https://y.example/bottle.jpg")]


@pytest.mark.slow
def test_the_next_import_keeps_the_corrections(tmp_path):
    def send(*rows):
        path = tmp_path / f"{len(list(tmp_path.iterdir()))}.csv"
        path.write_text("id,title,wine_id,price,currency\n" + "".join(f"{row},USD\n" for row in rows))
        call_command("import_catalogue", cast.merchant("x").pk, str(path), stdout=io.StringIO(), stderr=io.StringIO())

    cast.wine("c")
    rows = [f"1,Ch. Montrose 2016 75cl,{A},180", f"2,Ch. Montrose 2016 75cl,{A},35"]
    send(*rows)
    move("x", "wn_c", listing="2")
    merge()
    work()
    before = history(B), history("wn_c")
    send(*reversed(rows))
    work()
    assert (history(B), history("wn_c")) == before
    send(f"1,Château Montrose 2016 750ml,{A},170", f"2,Château Montrose 2016 750ml,{A},30")
    assert (offers(B), offers("wn_c")) == ({"x": 170}, {"x": 30})


@pytest.mark.expensive
@pytest.mark.parametrize("seed", range(4, 8))
def test_any_mix_of_prices_and_corrections_leaves_each_wine_the_prices_of_its_listings(seed):
    chance, wines = random.Random(seed), [A, B, cast.wine("c").pk]
    listings = [(name, wine_id) for name in "xy" for wine_id in wines]
    for name, wine_id in listings:
        sell(name, wine_id, chance.randrange(50, 400), days_ago=40)
    for days_ago in range(30, 0, -1):
        (name, listing), step = chance.choice(listings), chance.random()
        try:
            if step < 0.45:
                sell(name, listing, chance.choice([None, *chance.sample(range(50, 400), 3)]), days_ago=days_ago)
                _offer_the_cheapest(name, listing, days_ago)
            elif step < 0.6:
                merge(*chance.sample(wines, 2))
            elif step < 0.75:
                move(name, chance.choice(wines), listing=listing)
            elif step < 0.9 and (last := Correction.objects.filter(undone_at=None).first()):
                undo(last)
            else:
                run_pending(chance.choice(["price-history", "analytics-rollup", "alert-matching"]))
        except CorrectionError:
            continue
        for wine_id in wines:
            assert {name: price for name, price in offers(wine_id).items() if price} == _cheapest_listed(wine_id)
    work()
    for wine_id in wines:
        best = min(_cheapest_listed(wine_id).values(), default=None)
        steps = chart_steps(wine_id)
        assert summary(wine_id)[1] == best
        for name in _cheapest_listed(wine_id):
            changes = Availability.objects.filter(wine=wine_id, merchant_id=f"mch_{name}").order_by("observed_at")
            assert not changes or changes.last().price_usd, "valuations take the offer for ended"
        assert (steps[-1].price if steps and not steps[-1].until else None) == best
    assert_rebuilds_the_same()


def _offer_the_cheapest(name, listing, days_ago):
    """Sends the shop's cheapest listing of the wine again, as its price list would."""
    wine_id = Listing.objects.get(merchant=f"mch_{name}", source_id=listing).wine_id
    rows = Listing.objects.filter(merchant=f"mch_{name}", wine=wine_id, price__isnull=False)
    if cheapest := rows.order_by("price").first():
        sell(name, cheapest.source_id, cheapest.price, days_ago=days_ago)


def _cheapest_listed(wine_id) -> dict[str, Decimal]:
    rows = Listing.objects.filter(wine=wine_id, price__isnull=False).order_by("-price")
    return {row.merchant_id.removeprefix("mch_"): row.price for row in rows}


def test_a_merge_moves_a_dead_lettered_price_that_has_left_the_message_log():
    sell("x", A, 140)
    message = LoggedMessage.objects.filter(type="wine.price_changed").get()
    make_dead_letter(event_id="evt_old", key=message.key, body={**message.body, "event_id": "evt_old"})
    merge()
    assert MovedPrice.objects.get(pk="evt_old").wine_id == B


def replay_after_the_ledger_has_forgotten(settings):
    settings.LEDGER_RETENTION = timedelta(0)
    ledger.purge(timezone.now() + timedelta(days=1), batch=1_000)
    for name in ("price-history", "analytics-rollup"):
        assert maintenance.replay(name=name, since=timezone.now() - timedelta(days=1), told="dora")
    work()


@pytest.mark.slow
@pytest.mark.parametrize("correct", [merge, lambda: move("x")], ids=["merge", "move"])
def test_a_replay_adds_only_the_prices_that_the_history_lacks_and_follows_corrections(correct, settings):
    for days_ago, price in [(20, 140), (15, 90), (12, None), (10, 180)]:
        sell("x", A, price, days_ago=days_ago)
    sell("y", B, 210, days_ago=8)
    sell("y", B, 200, days_ago=5)
    work()
    wrong = PriceHistory.objects.get(price_usd=90)
    removing.remove_prices(wine_id=A, event_ids=[wrong.event_id], now=timezone.now())
    correct()
    work()
    before = everything(), Availability.objects.count()
    PriceHistory.objects.filter(price_usd=210).delete()

    replay_after_the_ledger_has_forgotten(settings)

    assert (history(A), history(B)) == ([], [140, 180, 210, 200])
    assert (everything(), Availability.objects.count()) == before
