"""Shops on localhost that may be followed, without pauses."""

from tests.helpers.catalogues.stages import _leave_no_stage  # noqa: F401
from tests.helpers.schemas.published import every_event_is_of_its_schema  # noqa: F401
from tests.helpers.sources.servers import open_shop, site

__all__ = ["open_shop", "site"]
