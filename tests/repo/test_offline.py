"""Tests cannot reach other hosts. These raise the events that sockets would, and open no socket."""

import sys

import pytest

from tests.helpers import offline


@pytest.mark.parametrize(
    "event",
    [("socket.getaddrinfo", "shop.example", 443), ("socket.connect", None, ("192.0.2.1", 443))],
    ids=["name", "address"],
)
def test_another_host_is_refused_and_recorded(event: tuple) -> None:
    with pytest.raises(OSError, match="may not reach") as error:
        sys.audit(*event)
    assert offline.refused.pop() in str(error.value)
