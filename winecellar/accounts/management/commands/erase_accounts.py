import sys
from datetime import datetime
from typing import Any

from django.core.management.base import BaseCommand, CommandError, CommandParser
from django.utils import timezone
from django.utils.dateparse import parse_datetime

from winecellar.accounts.models import User
from winecellar.accounts.personal_data import EraseRefusedError, erase_account


class Command(BaseCommand):
    help = "Erase deleted accounts again after restoring a backup (docs/runbooks/gdpr-erasure.md)."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("numbers", nargs="*", help="account numbers (default: read from stdin)")
        parser.add_argument(
            "--restored-to",
            required=True,
            help="the time of the restored data in UTC, such as '2026-03-14 09:12'. Accounts created later are "
            "kept: they belong to new people who got the same number",
        )

    def handle(self, *, numbers: list[str], restored_to: str, **_: Any) -> None:
        restored_at = _parse_time(restored_to)
        user_ids = _parse_numbers(numbers or sys.stdin.read().split())
        refused = [user_id for user_id in user_ids if not self._erase(user_id, restored_at)]
        if refused:
            raise CommandError(f"Not erased: {', '.join(map(str, refused))}. The reasons are above.")

    def _erase(self, user_id: int, restored_at: datetime) -> bool:
        """Returns whether nothing is left to do about this account."""
        person = User.objects.filter(pk=user_id).first()
        if person is None or person.email == f"erased-{user_id}@invalid":
            self.stdout.write(f"{user_id}: already erased")
        elif person.joined_at > restored_at:
            self.stdout.write(f"{user_id}: kept, since this account was created after the restored data")
        else:
            try:
                erase_account(user=person)
            except EraseRefusedError:
                self.stderr.write(f"{user_id}: this person is an administrator. Remove their staff access first.")
                return False
            self.stdout.write(f"{user_id}: erased")
        return True


def _parse_time(text: str) -> datetime:
    try:
        time = parse_datetime(text)
    except ValueError:
        time = None
    if time is None:
        raise CommandError(f"--restored-to: '{text}' is not a time. Write it as '2026-03-14 09:12'.")
    return time if timezone.is_aware(time) else timezone.make_aware(time)


def _parse_numbers(texts: list[str]) -> list[int]:
    """Checks all numbers before the first account is erased."""
    invalid = [text for text in texts if not (text.isascii() and text.isdecimal() and len(text) <= 18)]
    if invalid:
        raise CommandError(f"'{invalid[0]}' is not an account number. Nothing was erased.")
    if not texts:
        raise CommandError("Give at least one account number.")
    return list(dict.fromkeys(map(int, texts)))
