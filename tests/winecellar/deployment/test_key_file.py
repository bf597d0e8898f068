"""A site without a SECRET_KEY makes its own, and keeps what it encrypted and signed with the published one."""

import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from pathlib import Path
from threading import Barrier
from typing import Any

import pytest

from alerts.deliver.email import unsubscribe
from security.encryption import seal, unseal
from security.signed_links import LinkSigner
from tests import ROOT
from winecellar import embedded_postgres
from winecellar.config import key_file
from winecellar.config.environment import SettingsError
from winecellar.config.published_key import PUBLISHED_KEY

pytestmark = pytest.mark.django_db
OTHER_LINKS = LinkSigner("any")


@pytest.fixture(autouse=True)
def folder(monkeypatch: pytest.MonkeyPatch, settings: Any, tmp_path: Path) -> Path:
    """The data folder of a site that still has the published key."""
    monkeypatch.setenv("WINECELLAR_DIR", str(tmp_path / "data"))
    monkeypatch.delenv("DATABASE_URL", raising=False)
    settings.SITE_IS_LOCAL = True
    start_with_published_key(settings)
    return tmp_path / "data"


def start_with_published_key(settings: Any) -> None:
    settings.SECRET_KEY = PUBLISHED_KEY
    settings.SECRET_KEY_FALLBACKS, settings.DECRYPTION_ONLY_KEYS, settings.UNSUBSCRIBE_ONLY_KEYS = [], [], []


def create_database() -> None:
    data = embedded_postgres.default().data
    data.mkdir(parents=True)
    (data / "PG_VERSION").touch()


def what_survives_a_start(settings: Any) -> set[str]:
    start_with_published_key(settings)
    secret, link, unsubscribe_link = seal(b"secret"), OTHER_LINKS.sign("1"), unsubscribe.SIGNER.sign("1")
    key_file.use_own_key()
    assert settings.SECRET_KEY != PUBLISHED_KEY
    results = {
        "secrets": unseal(secret),
        "links": OTHER_LINKS.read(link),
        "unsubscribing": unsubscribe.SIGNER.read(unsubscribe_link),
    }
    return {name for name, result in results.items() if result}


def test_a_new_site_keeps_its_key_and_never_accepts_what_the_published_one_signed(folder: Path, settings: Any) -> None:
    assert what_survives_a_start(settings) == {"secrets"}
    first_key = settings.SECRET_KEY
    create_database()
    assert what_survives_a_start(settings) == {"secrets"}
    assert settings.SECRET_KEY == first_key == (folder / "secret-key").read_text().strip()
    assert (folder / "secret-key").stat().st_mode & 0o077 == 0


def test_an_upgraded_site_keeps_all_links_for_two_weeks_and_unsubscribe_links_for_ever(
    folder: Path, settings: Any
) -> None:
    create_database()
    assert what_survives_a_start(settings) == {"secrets", "links", "unsubscribing"}
    (folder / key_file.REPLACED_FILE).write_text((datetime.now(UTC) - key_file.OVERLAP).isoformat())
    assert what_survives_a_start(settings) == {"secrets", "unsubscribing"}


def test_links_of_the_published_key_end_when_others_can_reach_the_site(settings: Any) -> None:
    create_database()
    key_file.use_own_key()
    unsubscribe.keep_old_keys()  # as `reseal_channels` does
    settings.SITE_IS_LOCAL = False
    assert what_survives_a_start(settings) == {"secrets"}


def test_an_upgraded_site_with_a_postgres_of_its_own_keeps_its_links(
    monkeypatch: pytest.MonkeyPatch, settings: Any
) -> None:
    monkeypatch.setenv("DATABASE_URL", "set")  # the settings name the tests' database
    assert "links" in what_survives_a_start(settings)


def test_a_demo_has_a_key_of_its_own(folder: Path, monkeypatch: pytest.MonkeyPatch, settings: Any) -> None:
    key_file.use_own_key()
    of_the_site = settings.SECRET_KEY
    monkeypatch.setenv("WINECELLAR_PG_NAME", "demo")
    key_file.use_own_key()
    create_database()
    key_file.use_own_key()
    assert of_the_site != settings.SECRET_KEY == (folder / "demo" / "secret-key").read_text().strip()


def test_a_demo_whose_data_has_the_sites_key_keeps_it(monkeypatch: pytest.MonkeyPatch, settings: Any) -> None:
    key_file.use_own_key()
    secret = seal(b"secret")
    monkeypatch.setenv("WINECELLAR_PG_NAME", "demo")
    create_database()
    key_file.use_own_key()
    assert unseal(secret) == b"secret"


def test_a_site_with_a_postgres_of_its_own_is_no_demo(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("WINECELLAR_PG_NAME", "demo")
    monkeypatch.setenv("DATABASE_URL", "set")
    assert embedded_postgres.site_folder() == folder


def test_all_who_start_together_get_the_same_key(folder: Path) -> None:
    together = Barrier(8)

    def start(_: int) -> str:
        together.wait()
        key_file._create_key(folder)
        return (folder / "secret-key").read_text()

    with ThreadPoolExecutor(together.parties) as threads:
        assert len(set(threads.map(start, range(together.parties)))) == 1


def test_an_empty_file_or_a_folder_that_cannot_be_written_is_named(folder: Path) -> None:
    folder.touch()
    with pytest.raises(SettingsError, match=f"cannot keep its own key in {folder}"):
        key_file.use_own_key()
    folder.unlink()
    folder.mkdir()
    (folder / "secret-key").touch()
    with pytest.raises(SettingsError, match="secret-key is empty"):
        key_file.use_own_key()


@pytest.mark.expensive
def test_a_site_that_others_can_reach_starts_with_the_key_that_it_makes(folder: Path) -> None:
    variables = {**os.environ, "SITE_URL": "http://cellar.example:8000"}
    del variables["SECRET_KEY"]
    code = "import django; django.setup(); print(django.conf.settings.SECRET_KEY)"
    printed = subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, env=variables, text=True)
    assert printed == (folder / "secret-key").read_text()
