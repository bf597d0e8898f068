from tests.helpers.catalogues.stages import _leave_no_stage
from tests.helpers.pasted.checks import _read_in_this_process
from tests.helpers.schemas.published import every_event_is_of_its_schema
from tests.helpers.sources.servers import open_shop, site

__all__ = ["_leave_no_stage", "_read_in_this_process", "every_event_is_of_its_schema", "open_shop", "site"]
