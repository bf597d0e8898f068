"""Uploads price lists under Shops, as an operator's browser does."""

from django.core.files.uploadedfile import SimpleUploadedFile
from django.utils import timezone

from pricing.catalogues.importing import importer
from pricing.models import AnyOffer, CatalogueFile
from tests.helpers.pages.forms import find_form
from tests.helpers.pricing.admin import staff

RIGHTS = ("view_pricesource", "add_cataloguefile", "change_cataloguesettings", "add_merchant")
IN_EUROS_WITH_TAX = {"currency": "EUR", "tax": "included"}


def sign_in(client, *more_rights):
    return staff(client, *RIGHTS, *more_rights)


def upload(client, data, *, merchant="Cave Essai", name="list.csv"):
    return client.post("/shops/upload", {"name": merchant, "file": SimpleUploadedFile(name, data)}, follow=True)


def press(page, button, **typed):
    """Sends the page's form with this button, and returns the next page."""
    return find_form(page, button).send(page.client, follow=True, **typed)


def reload(page):
    return page.client.get(page.wsgi_request.get_full_path(), follow=True)


def import_queued():
    for file in CatalogueFile.objects.filter(queued=True, finished_at=None).order_by("pk"):
        importer.run(file_id=file.pk, now=timezone.now())


def publish(preview, **answers):
    """Answers, publishes, lets the import run, and returns the merchant's page."""
    since = answers.pop("since", "")  # this question appears with a changed answer
    page = press(preview, "Show offers", **answers) if answers else preview
    page = press(press(page, "Show offers", since=since) if since else page, "Publish prices")
    import_queued()
    return reload(page)


def offers():
    """Returns the offers on sale, as in “14.00 EUR included”."""
    on_sale = AnyOffer.objects.filter(withdrawn_at=None).order_by("price_usd")
    return [f"{each.native_price or each.price_usd} {each.native_currency or 'USD'} {each.tax}" for each in on_sale]
