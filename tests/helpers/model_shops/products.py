"""What the model shops sell."""

from dataclasses import dataclass, field
from decimal import Decimal
from typing import NamedTuple

HALF, BOTTLE, MAGNUM = "37.5cl", "75cl", "150cl"
SIZES_ML = {"": 750, HALF: 375, BOTTLE: 750, MAGNUM: 1500}


class ShopWine(NamedTuple):
    cuvee: int
    size_ml: int = 750
    year: int = 2019


@dataclass(eq=False)
class Variant:
    """A bottle on sale. Its prices are as the merchant has entered them. Without `stock`, it has its product's."""

    id: int
    regular: Decimal
    stock: int | None = 5
    size: str = ""
    sale: Decimal | None = None

    @property
    def entered(self) -> Decimal:
        return self.sale or self.regular


@dataclass(eq=False)
class Product:
    """A product of the wine `cuvee`. Unless it has sizes, its only variant has its ID."""

    id: int
    cuvee: int
    variants: list[Variant] = field(default_factory=list)
    shared_stock: int | None = None
    status: str = "publish"
    has_password: bool = False
    year: int = 2019
    draft_name: str = ""  # such as “AUTO-DRAFT”
    size_in_name: str = ""

    @property
    def name(self) -> str:
        return self.draft_name or f"Domaine Essai Cuvée {self.cuvee} {self.year} {self.size_in_name}".rstrip()

    @property
    def handle(self) -> str:
        return f"cuvee-{self.cuvee}-{self.id}"

    @property
    def has_sizes(self) -> bool:
        return bool(self.variants[0].size)

    @property
    def is_public(self) -> bool:
        return self.status == "publish" and not self.has_password

    def wine_of(self, variant: Variant) -> ShopWine:
        return ShopWine(self.cuvee, SIZES_ML[variant.size], self.year)

    def stock_of(self, variant: Variant) -> int:
        return self.shared_stock if variant.stock is None else variant.stock


def simple(id_: int, cuvee: int, price: int | str, **fields) -> Product:
    return Product(id_, cuvee, [Variant(id_, Decimal(price))], **fields)


def with_sizes(id_: int, cuvee: int, bottle: int, magnum: int, *, shared_stock: int | None = None, **fields) -> Product:
    stock = 5 if shared_stock is None else None
    variants = [Variant(id_ + 1, Decimal(bottle), stock, BOTTLE), Variant(id_ + 2, Decimal(magnum), stock, MAGNUM)]
    return Product(id_, cuvee, variants, shared_stock, **fields)


def with_three_sizes(id_: int, cuvee: int, half: int, bottle: int, magnum: int, **fields) -> Product:
    product = with_sizes(id_, cuvee, bottle, magnum, **fields)
    product.variants.append(Variant(id_ + 3, Decimal(half), size=HALF))
    return product
