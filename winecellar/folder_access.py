"""Lets one user pass through a private folder. Called by embedded_postgres.py, when it runs as root.

It adds the user to the folder's access control list (ACL). Python has no interface for those, and `setfacl` is often
missing, so this writes the attribute in which Linux keeps them: see linux/posix_acl_xattr.h.
"""

from __future__ import annotations

import errno
import os
import pwd
import stat
import struct
from pathlib import Path

ATTRIBUTE = "system.posix_acl_access"
HEADER = struct.pack("<I", 2)  # the version
ENTRY = struct.Struct("<HHI")  # a tag, its rights, and an ID
NO_ID = 0xFFFFFFFF
OWNER, OWNING_GROUP, MASK, OTHERS = (0x01, NO_ID), (0x04, NO_ID), (0x10, NO_ID), (0x20, NO_ID)
NAMED_USER = 0x02
PASS = 1
AccessList = dict[tuple[int, int], int]  # rights by tag and ID


def let_pass(folder: Path, user: pwd.struct_passwd) -> None:
    """Lets the user reach what is below the folder, unless they can. Raises RuntimeError if others would gain too."""
    status = folder.stat()
    is_in_group = status.st_gid == user.pw_gid and status.st_mode & stat.S_IXGRP
    if status.st_mode & stat.S_IXOTH or status.st_uid == user.pw_uid or is_in_group:
        return
    if _add_to_acl(folder, user):
        return
    if status.st_mode & stat.S_IRWXG:
        raise RuntimeError(
            f"Postgres does not run as root, and its user “{user.pw_name}” cannot pass through {folder}. Start the site"
            " as an ordinary user, or keep its data folder and its virtualenv outside that folder."
        )
    os.chown(folder, -1, user.pw_gid)  # the former group had no rights to lose
    folder.chmod(status.st_mode | stat.S_IXGRP)


def _add_to_acl(folder: Path, user: pwd.struct_passwd) -> bool:
    """Returns False if the system has no such lists."""
    if not hasattr(os, "setxattr"):
        return False
    try:
        rights = _read_acl(folder)
        mask = rights.get(MASK, rights[OWNING_GROUP])
        for key in rights.keys() - {OWNER, OTHERS}:
            rights[key] &= mask  # so that the wider mask gives nobody else a right
        own = (NAMED_USER, user.pw_uid)
        rights[own] = rights.get(own, 0) | PASS
        rights[MASK] = mask | PASS
        entries = [ENTRY.pack(tag, right, number) for (tag, number), right in sorted(rights.items())]
        os.setxattr(folder, ATTRIBUTE, HEADER + b"".join(entries))
    except OSError as error:
        if error.errno != errno.ENOTSUP:
            raise
        return False
    return True


def _read_acl(folder: Path) -> AccessList:
    if ATTRIBUTE not in os.listxattr(folder):
        mode = folder.stat().st_mode
        return {OWNER: mode >> 6 & 7, OWNING_GROUP: mode >> 3 & 7, OTHERS: mode & 7}
    stored = os.getxattr(folder, ATTRIBUTE).removeprefix(HEADER)
    return {(tag, number): right for tag, right, number in ENTRY.iter_unpack(stored)}
