import subprocess
from pathlib import Path

HERE = Path(__file__).parent
# The commits of the released versions, oldest first. Each has a folder here.
RELEASES = [
    "2be6da4",
    "beb14174",
    "df7fc0de",
    "1f610429",
    "11fbfea6",
    "1fc17b80",
    "0b39d585",
    "fd18c854",
    "ae1b4f3a",
    "7e3a12c6",
    "dd5524d2",
    "39240695",
    "1ba2d2e0",
    "d84541d0",
    "0402a33b",
    "a4b64f2a",
]
# The only one that can run beside this version.
PREVIOUS_RELEASE = RELEASES[-1]


def unpack_previous_release(parent: Path) -> Path:
    """Returns a new folder with its code, which comes from git."""
    command = ["git", "archive", PREVIOUS_RELEASE]
    archive = subprocess.run(command, cwd=HERE.parent.parent, capture_output=True, check=False)
    assert archive.returncode == 0, f"This clone lacks the commit {PREVIOUS_RELEASE}. Run `git fetch --unshallow`."
    folder = parent / "old"
    folder.mkdir()
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    return folder
