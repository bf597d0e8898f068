"""Lets the model merchant trade for some days, and compares our offers with its newest word after each step."""

from decimal import Decimal
from random import Random

from pricing.models import AnyOffer, HeldPrice, Merchant
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from tests.helpers.catalogues.importing import at, csv, row, shelf, taken

WINES = range(1, 13)
# Cells that we cannot read. The last one is too long to store, so its row is not even staged.
FAULTS = ({"price": "#N/A"}, {"price": "call us"}, {"size": "Jeroboam"}, {"title": "x" * 501})


class TradingMerchant:
    """`word` has the price of each wine that the merchant's newest word offers. `steps` says what it has sent."""

    def __init__(self, merchant: Merchant, seed: int) -> None:
        self.merchant = merchant
        self.random = Random(seed)
        self.prices = {n: 40 + n for n in WINES}
        self.word: dict[int, int] = {}
        self.steps: list[str] = []
        self.hours = 0
        shelf(len(WINES))
        self._send_list(WINES)

    def trade(self) -> None:
        self.hours += self.random.choice((1, 24, 24 * 8))
        steps = (self._sell_some, self._sell_most, self._break_rows, self._send_change, self._cut_off, self._request)
        self.random.choice(steps)()

    def find_faults(self) -> list[str]:
        """Returns the offers that the newest word does not support, and the prices of it that are not online."""
        online = self._by_number(AnyOffer.objects.filter(withdrawn_at=None))
        held = self._by_number(HeldPrice.objects.all())
        faults = [f"Wine {n} is online at {price}." for n, price in online if self.word.get(n) != price]
        faults += [f"Wine {n} is still held at {price}." for n, price in held if self.word.get(n) != price]
        faults += [f"Wine {n} is missing at {price}." for n, price in self.word.items() - {*online, *held}]
        return faults

    def _sell_some(self) -> None:
        self._reprice(self.random.choice(WINES))
        self._send_list(self.random.sample(WINES, self.random.randint(9, 12)))

    def _sell_most(self) -> None:
        self._send_list(WINES)
        self.hours += 1
        self._send_list(self.random.sample(WINES, self.random.randint(1, 7)))

    def _break_rows(self) -> None:
        self._send_list(WINES, faults={n: self.random.choice(FAULTS) for n in self.random.sample(WINES, 3)})

    def _send_change(self) -> None:
        self._send_list(WINES)
        self.hours += 1
        n = self.random.choice(WINES)
        self._reprice(n)
        self._send(csv(row(n, self.prices[n])), f"a change of {n} to {self.prices[n]}")
        self.word[n] = self.prices[n]

    def _cut_off(self) -> None:
        self._send(csv(*(row(n, self.prices[n]) for n in WINES[:9]))[:-9], "a list that is cut off")

    def _request(self) -> None:
        if not self.word:
            return
        n = self.random.choice(sorted(self.word))
        self._reprice(n)
        now = at(self.hours)
        observation = PriceObservation.of(f"wn_{n}", Decimal(self.prices[n]), "USD", now)
        record_observations(merchant=self.merchant, observations=[observation], attributes={}, now=now)
        self.steps.append(f"hour {self.hours}: a request with {n} at {self.prices[n]}")
        self.word[n] = self.prices[n]

    def _reprice(self, n: int) -> None:
        """Gives a wine another price. Half of them are typos."""
        usual = 40 + n
        self.prices[n] = self.random.choice([each for each in (usual, usual + 5, 2000, 3000) if each != self.prices[n]])

    def _send_list(self, numbers, faults=None) -> None:
        faults = faults or {}
        rows = [row(n, **{"price": self.prices[n], **faults.get(n, {})}) for n in numbers]
        self.word = {n: self.prices[n] for n in numbers if n not in faults}
        self._send(csv(*rows), f"a list with {self.word} and faults in {sorted(faults)}")

    def _send(self, data: bytes, description: str) -> None:
        taken(self.merchant, data, hours=self.hours)
        self.steps.append(f"hour {self.hours}: {description}")

    def _by_number(self, rows) -> list[tuple[int, Decimal]]:
        return [(int(wine.removeprefix("wn_")), price) for wine, price in rows.values_list("wine", "price_usd")]
