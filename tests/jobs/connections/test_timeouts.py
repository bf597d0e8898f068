"""The timeouts with which the queue's processes connect."""

from pathlib import Path
from unittest.mock import patch

import pytest
from django.db import connection

from jobs.lib.database.process_connections import as_queue_process


def test_the_environment_and_a_service_file_win_and_other_processes_keep_their_options(
    transactional_db: None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "services").write_text("[shop]\ntcp_user_timeout=1\n")
    monkeypatch.setenv("PGSERVICEFILE", str(tmp_path / "services"))
    monkeypatch.setenv("PGCONNECT_TIMEOUT", "60")
    own = {"service": "shop", "keepalives_idle": 77}
    with patch.dict(connection.settings_dict, OPTIONS=dict(own)):
        with as_queue_process():
            assert connection.settings_dict["OPTIONS"] == own | {"keepalives_interval": 5, "keepalives_count": 3}
        assert connection.settings_dict["OPTIONS"] == own
