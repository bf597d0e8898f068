"""Holds a handler in another process until the test lets it go on, and records each call outside the database."""

import time
from pathlib import Path


class Gate:
    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def body(self, seq: int) -> dict[str, object]:
        """Returns the body of a message whose handler waits here."""
        return {"gate": str(self.folder), "seq": seq}

    def pass_(self, seq: int) -> None:
        self._note("began", seq)
        while not (self.folder / "open").exists():
            time.sleep(0.02)
        self._note("finished", seq)

    def open(self) -> None:
        (self.folder / "open").touch()

    def seen(self, what: str) -> list[int]:
        """Returns the numbers of the messages that "began" or "finished", once for each time."""
        path = self.folder / what
        return sorted(map(int, path.read_text().split())) if path.exists() else []

    def _note(self, what: str, seq: int) -> None:
        with (self.folder / what).open("a") as file:
            file.write(f"{seq}\n")
