"""Takes the rights away again that a restore has given back to accounts and groups."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from django.contrib.auth.models import Group, Permission

from winecellar.accounts.models import User
from winecellar.deployment.backups.ended_access.comparison import Comparison, Ended

FLAGS = {"is_active": "Deactivated accounts", "is_staff": "Staff status", "is_superuser": "Superuser status"}
MEMBER, PERMISSION, GROUP_PERMISSION = "member", "permission", "group permission"


class HeldRight(NamedTuple):
    """`holder` is the number of an account, or the name of a group. `name` is that of a group or a permission."""

    holder: int | str
    kind: str
    name: str = ""

    def __str__(self) -> str:
        return f"{self.holder} {self.kind} {self.name}".strip()


@dataclass(frozen=True)
class HeldRights:
    rights: set[HeldRight]
    groups: set[str]


def read() -> HeldRights:
    rights = set()
    for flag in FLAGS:
        for number in User.objects.filter(**{flag: True}).values_list("pk", flat=True):
            rights.add(HeldRight(number, flag))
    for number, group in Group.objects.filter(user__isnull=False).values_list("user", "name"):
        rights.add(HeldRight(number, MEMBER, group))
    for kind, holder in ((PERMISSION, "user"), (GROUP_PERMISSION, "group__name")):
        held = Permission.objects.filter(**{f"{holder}__isnull": False})
        for name, app, codename in held.values_list(holder, "content_type__app_label", "codename"):
            rights.add(HeldRight(name, kind, f"{app}.{codename}"))
    return HeldRights(rights, groups=set(Group.objects.values_list("name", flat=True)))


def end_again(replaced: HeldRights, comparison: Comparison) -> Iterator[Ended]:
    restored = read()
    comparison.revived.update(str(right) for right in replaced.rights - restored.rights)
    holders = {*comparison.addresses, *replaced.groups}
    had_superuser = _has_superuser()
    for right in sorted(restored.rights - replaced.rights, key=str):
        if right.holder in holders and str(right) not in comparison.stale:
            yield _take_away(right, comparison)
    if had_superuser and not _has_superuser():
        yield Ended("No superuser is left", "create one with manage.py createsuperuser")


def _take_away(right: HeldRight, comparison: Comparison) -> Ended:
    if isinstance(right.holder, str):
        Group.objects.get(name=right.holder).permissions.remove(_find_permission(right.name))
        return Ended("Permissions", f"{right.name} of the group {right.holder}")
    user, email = User.objects.get(pk=right.holder), comparison.addresses[right.holder]
    if right.kind == MEMBER:
        user.groups.remove(Group.objects.get(name=right.name))
        return Ended("Members of groups", f"{email} in {right.name}")
    if right.kind == PERMISSION:
        user.user_permissions.remove(_find_permission(right.name))
        return Ended("Permissions", f"{right.name} of {email}")
    User.objects.filter(pk=user.pk).update(**{right.kind: False})
    return Ended(FLAGS[right.kind], email)


def _find_permission(name: str) -> Permission:
    app, codename = name.split(".", 1)
    return Permission.objects.get(content_type__app_label=app, codename=codename)


def _has_superuser() -> bool:
    return User.objects.filter(is_active=True, is_staff=True, is_superuser=True).exists()
