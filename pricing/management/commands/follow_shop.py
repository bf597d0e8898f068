"""Reads a shop's price list, shows a preview and, once confirmed, follows the shop."""

import sys
from argparse import ArgumentParser
from contextlib import suppress
from datetime import timedelta
from time import sleep
from typing import Any

from django.conf import settings
from django.core.management.base import BaseCommand, CommandError
from django.urls import reverse
from django.utils import timezone

from jobs.lib.time_format import span_in_words
from pricing.catalogues.importing import importer
from pricing.catalogues.leases import ImportRunningError
from pricing.catalogues.reports import report
from pricing.constants import CURRENCIES, TAXES
from pricing.following import handler
from pricing.following.sources import selectors, services, waiting
from pricing.merchants.adding import read_name
from pricing.models import CatalogueFile, PriceSource
from pricing.previews import drafts, publishing, questions
from pricing.previews.labels import QUESTIONS

SHOWN_WAIT = timedelta(seconds=1)


class Command(BaseCommand):
    help = "Add a merchant by the web address of its shop, or by a link to its price list."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("url", help="the web address of the shop, of its price list, or of a page that links that")
        parser.add_argument("--yes", action="store_true", help="do not ask for confirmation")
        parser.add_argument("--name", default="", help="the merchant's name: a new one, or one that you already have")
        parser.add_argument("--currency", help="the shop's currency, if its list does not name it, for example EUR")
        parser.add_argument("--tax", choices=TAXES, help="whether the prices include VAT, if the list does not say")

    def handle(self, *, url: str, yes: bool, name: str, currency: str | None, tax: str | None, **_: Any) -> None:
        if currency and currency not in CURRENCIES:
            raise CommandError("--currency: use three capital letters, for example EUR.")
        if not yes and not sys.stdin.isatty():
            raise CommandError("Add --yes to follow the shop without confirmation.")
        try:
            source = services.add_source(address=url, name=" ".join(name.split()))
        except services.SourceRefusedError as error:
            raise CommandError(str(error)) from None
        self.stdout.write(f"Reading {source} … This can take a few minutes.")
        try:
            self._check(source)
        except KeyboardInterrupt:
            services.check_now(source=source)
            raise CommandError("Stopped. A worker reads the rest, and the page Shops then has the preview.") from None
        if source.link_choices:
            raise CommandError(f"{source.error} Choose it here: {_address_of(source)}")
        if source.error:
            services.discard(source=source)
            raise CommandError(source.error)
        self.stdout.write(f"{source.get_kind_display()}: {source.url}")
        if source.note:
            self.stdout.write(source.note)
        if source.file and source.followed_at is None:
            self._show_preview(source, source.file, {"currency": currency, "tax": tax})
        if not (yes or _confirm(source)):
            services.discard(source=source)
            self.stdout.write("Nothing was changed.")
            return
        try:
            services.follow(source=source, now=timezone.now())
        except (services.SourceRefusedError, publishing.DraftChangedError, publishing.NewerListError) as error:
            services.discard(source=source)
            raise CommandError(str(error)) from None
        self._import(source)

    def _check(self, source: PriceSource) -> None:
        """Reads the shop and waits for it, but not for long: then the source has an error that says why."""
        while (wait := handler.check_any(source.pk)) is not None:
            source.refresh_from_db()
            if wait > waiting.LONG_WAIT:
                source.error = f"{source.error} We can read it again in {span_in_words(wait)}.".strip()
                return
            pages = f"Pages read so far: {selectors.count_pages_read(source):,}."
            pause = f"Waiting {span_in_words(wait)} …" if wait >= SHOWN_WAIT else ""
            self.stdout.write(" ".join(filter(None, [pages, source.error if pause else "", pause])))
            self.stdout.flush()
            sleep(wait.total_seconds())
        source.refresh_from_db()

    def _show_preview(self, source: PriceSource, draft: CatalogueFile, options: dict[str, str | None]) -> None:
        """Stops at a question that only the page can ask, and keeps the preview for that."""
        answers = {name: value for name, value in options.items() if value}
        found = drafts.answer_now(draft, answers) if answers else drafts.load_preview(draft)
        assert found is not None  # the check has read it
        for line in found.as_lines():
            self.stdout.write(line)
        open_questions = questions.list_open(draft, found)
        if QUESTIONS["currency"] in open_questions:
            services.discard(source=source)
            raise CommandError("The price list doesn’t name its currency. Add it, for example --currency EUR.")
        if open_questions == [QUESTIONS["tax"]] and source.is_link:
            services.discard(source=source)
            raise CommandError(f"{QUESTIONS['tax']} The list doesn’t say. Add --tax included or --tax excluded.")
        if open_questions and source.is_link:
            raise CommandError(f"{' '.join(open_questions)} Answer, and publish the list here: {_address_of(source)}")
        if not read_name(draft.merchant):
            services.discard(source=source)
            raise CommandError("The price list doesn’t say whose it is. Add the merchant’s name with --name.")

    def _import(self, source: PriceSource) -> None:
        source.refresh_from_db()
        if source.file_id is not None:
            with suppress(ImportRunningError):
                importer.run(file_id=source.file_id, now=timezone.now())
            self._report(CatalogueFile.objects.get(pk=source.file_id))
        if source.kind == PriceSource.Kind.RATES:
            self.stdout.write("You now follow these exchange rates. We check once a day.")
        elif source.kind == PriceSource.Kind.SITEMAP:
            self.stdout.write("You now follow this shop. A worker reads its pages, first those of wines with an alert.")
        else:
            more = ", and more often for wines with an alert" if source.early_at else ""
            self.stdout.write(f"You now follow this shop. We check once a day{more}.")

    def _report(self, file: CatalogueFile) -> None:
        if file.status not in CatalogueFile.FINISHED:
            self.stdout.write("A worker has taken over the import. The page Shops shows its progress.")
            return
        for line in report.as_lines(file):
            self.stdout.write(line)
        if file.status == CatalogueFile.Status.REFUSED:
            raise CommandError("The shop was added, but its price list was refused. The page Shops shows why.")


def _address_of(source: PriceSource) -> str:
    return f"{settings.SITE_URL}{reverse('followed-shop', args=[source.pk])}"


def _confirm(source: PriceSource) -> bool:
    question = "Follow these exchange rates?" if source.kind == PriceSource.Kind.RATES else "Follow this shop?"
    answer = ""
    with suppress(EOFError):  # Ctrl-D
        answer = input(f"{question} [y/N] ")
    return answer.strip().lower() in {"y", "yes"}
