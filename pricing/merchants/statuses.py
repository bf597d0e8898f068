"""Reads the state of merchants, for their rows and pages under Shops."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import chain

from django.conf import settings
from django.db.models import Exists, OuterRef, Q, QuerySet, Subquery
from django.utils import timezone

from jobs.failed_work import FailedWork
from pricing.catalogues import files
from pricing.catalogues.missing import parts
from pricing.file_coverage import Coverage
from pricing.following.sources import selectors as source_selectors
from pricing.following.sources.selectors import ShopState, ShopStatus
from pricing.merchants.adding import read_name
from pricing.models import CatalogueFile, CatalogueSettings, Merchant, PriceSource
from pricing.previews import drafts, questions
from pricing.previews import labels as preview_labels

Status = CatalogueFile.Status
Offline = CatalogueSettings.Offline


@dataclass(frozen=True, slots=True)
class MerchantStatus:
    """`shop` is the state of its shop or link, if one is or was followed.

    Of its own files, `last` is the newest, `imported` the newest that was imported, and `draft` one in preview.
    `waiting_edition` is the new file at its link, if that waits for an operator.
    """

    merchant: Merchant
    shop: ShopStatus | None
    offline: str
    wines: int
    held_prices: int
    last: CatalogueFile | None
    imported: CatalogueFile | None
    draft: CatalogueFile | None
    waiting_edition: CatalogueFile | None
    may_send_parts: bool
    lacks_tax: bool
    failure: FailedWork | None  # of the last file's import

    @property
    def name(self) -> str:
        return read_name(self.merchant) or "New merchant"

    @property
    def source(self) -> PriceSource | None:
        return self.shop.source if self.shop else None

    @property
    def is_shop(self) -> bool:
        """Returns whether its prices come from its shop's products, and not as a list."""
        return self.source is not None and not self.source.is_link

    @property
    def is_importing(self) -> bool:
        return self.last is not None and self.last.is_importing and not self.failure

    @property
    def is_paused(self) -> bool:
        return self.offline == Offline.PAUSED or (self.shop is not None and self.shop.state is ShopState.PAUSED)

    @property
    def is_stopped(self) -> bool:
        """Returns whether it was removed, or we have stopped checking it."""
        return self.offline == Offline.REMOVED or (self.shop is not None and self.shop.state is ShopState.STOPPED)

    @property
    def is_list_old(self) -> bool:
        """Returns whether its offers will end, or have ended, for lack of a new list."""
        if self.imported is None or self.is_paused or self.offline or self.waiting_edition:
            return False
        return timezone.now() - self.imported.received_at >= settings.MERCHANT_SILENCE_LIMIT / 2

    @property
    def questions(self) -> list[str]:
        if self.last is None or self.last.status not in CatalogueFile.FINISHED:
            return []
        about_tax = [preview_labels.QUESTIONS["tax"]] if self.lacks_tax and self.last == self.imported else []
        return [*questions.list_of_published(self.last), *about_tax]

    @property
    def needs_answer(self) -> bool:
        has_link_choices = self.source is not None and bool(self.source.link_choices)
        return bool(self.questions or self.may_send_parts or self.waiting_edition or has_link_choices)

    @property
    def error(self) -> str:
        """Returns why the last file was not imported, unless it only waits for an answer."""
        return self.last.error if self.last and not self.questions else ""

    @property
    def shop_error(self) -> str:
        """Returns why the last check has failed, unless the page says that in another way."""
        if self.source is None or self.waiting_edition or self.source.link_choices:
            return ""
        return "" if self.last and self.source.error == self.last.error else self.source.error


def select_merchants(*, removed: bool) -> QuerySet[Merchant]:
    """Selects the merchants with a shop, a link or a file of their own, first those whose checks fail."""
    own = OuterRef("pk")
    followed = PriceSource.shops.filter(merchant=own, followed_at__isnull=False)
    has_own_file = Exists(files.select_sent().filter(merchant=own, link_id=None))
    has_draft = Exists(CatalogueFile.objects.filter(files.IS_DRAFT, files.IS_SENT, merchant=own, link_id=None))
    has_file = Exists(files.select_sent().filter(merchant=own))
    is_source_removed = Exists(followed.filter(stopped_at__isnull=False, error=""))
    is_offline = Exists(CatalogueSettings.objects.filter(merchant=own, offline=Offline.REMOVED))
    is_removed = (is_offline | Q(is_source_removed, ~has_own_file)) & ~has_draft
    merchants = Merchant.objects.filter(Exists(followed) | has_file | has_draft, is_removed if removed else ~is_removed)
    return merchants.alias(is_failing=Exists(followed.exclude(error=""))).order_by("-is_failing", "name")


def with_status(merchants: Sequence[Merchant]) -> list[MerchantStatus]:
    """Adds the sources, counts and files of some merchants: about 9 queries, and more for each unfinished import."""
    if not merchants:
        return []
    merchant_ids = [merchant.pk for merchant in merchants]
    followed = PriceSource.shops.filter(merchant__in=merchant_ids, followed_at__isnull=False)
    wines, held = source_selectors.count_offers(merchant_ids)
    described = source_selectors.describe_sources(list(source_selectors.for_status(followed)), wines, held)
    shops = {shop.source.merchant_id: shop for shop in described}
    newest = _find_newest_files(merchant_ids)
    offline = dict(CatalogueSettings.objects.filter(merchant__in=merchant_ids).values_list("merchant", "offline"))
    in_doubt = set(parts.awaiting_answer().filter(merchant__in=merchant_ids).values_list("merchant", flat=True))
    without_tax = questions.select_without_tax([each for each in merchant_ids if newest[each][1]])

    statuses = []
    for merchant in merchants:
        shop, (last, imported, draft, waiting_edition) = shops.get(merchant.pk), newest[merchant.pk]
        if shop and not shop.source.is_link:
            if _has_taken_over(shop.source, draft or last):
                shop = None
            else:
                last = imported = None
        status = MerchantStatus(
            merchant=merchant,
            shop=shop,
            offline=offline.get(merchant.pk, ""),
            wines=wines.get(merchant.pk, 0),
            held_prices=held.get(merchant.pk, 0),
            last=last,
            imported=imported,
            draft=draft,
            waiting_edition=waiting_edition,
            may_send_parts=merchant.pk in in_doubt,
            lacks_tax=merchant.pk in without_tax,
            failure=files.find_import_failure(last) if last else None,
        )
        statuses.append(status)
    return statuses


def _has_taken_over(shop: PriceSource, own_file: CatalogueFile | None) -> bool:
    """Returns whether a merchant's own lists have replaced its shop."""
    assert shop.followed_at is not None
    return shop.stopped_at is not None and own_file is not None and own_file.received_at > shop.followed_at


def find_file_to_answer(status: MerchantStatus) -> CatalogueFile | None:
    """Returns the last file, or the last imported one if no answer can mend that."""
    return status.imported if status.error else status.last


def _find_newest_files(merchant_ids: Sequence[str]) -> dict[str, list[CatalogueFile | None]]:
    """Returns each merchant's last file, last imported file, draft and waiting edition."""
    sent = files.select_sent().exclude(coverage=Coverage.LATE)
    editions = drafts.select_of_links()
    other_drafts = CatalogueFile.objects.filter(files.IS_DRAFT).exclude(pk__in=editions.values("pk"))
    kinds = (sent, sent.filter(status=Status.DONE), other_drafts, editions)
    newest = [Subquery(kind.filter(merchant=OuterRef("pk")).order_by("-pk").values("pk")[:1]) for kind in kinds]
    rows = Merchant.objects.filter(pk__in=merchant_ids).values_list("pk", *newest)
    file_ids = {merchant_id: ids for merchant_id, *ids in rows}
    by_id = CatalogueFile.objects.defer("changes").in_bulk(set(chain(*file_ids.values())) - {None})
    return {merchant_id: [by_id.get(pk) for pk in ids] for merchant_id, ids in file_ids.items()}
