"""Signs and reads the links that confirm an email address.

allauth signs the address's row number alone, which another address can get after a restore. Ours are also bound to the
account and the address.
"""

from __future__ import annotations

import re

from allauth.account.models import EmailAddress, EmailConfirmationHMAC

from security.signed_links import LinkSigner, signed_at
from winecellar.accounts.labels import CONFIRM_LIFETIME

SIGNER = LinkSigner("accounts.address", lifetime=CONFIRM_LIFETIME)
ROW_NUMBER = re.compile(r"([0-9]{1,18}):")


def make_key(address: EmailAddress) -> str:
    return _signer(address).sign(str(address.pk))


def find_address(key: str) -> EmailAddress | None:
    """Returns the address that a link confirms. None if the link is not ours, has expired or was used."""
    found = ROW_NUMBER.match(key)
    if found is None:
        return _find_by_earlier_key(key)
    address = EmailAddress.objects.filter(pk=found[1], verified=False).select_related("user").first()
    return address if address and _signer(address).read(key) else None


def _signer(address: EmailAddress) -> LinkSigner:
    return SIGNER.bound_to(f"{address.user.reference} {address.email}")


def _find_by_earlier_key(key: str) -> EmailAddress | None:
    """Reads a key of allauth, as sent links may have it. A link cannot be older than its account."""
    confirmation = EmailConfirmationHMAC.from_key(key)
    if confirmation is None:
        return None
    address: EmailAddress = confirmation.email_address
    return address if signed_at(key) >= int(address.user.joined_at.timestamp()) else None
