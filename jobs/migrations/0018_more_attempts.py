"""Adds sequences for finding crashes, so that each of 256 partitions has its own."""

from django.db import migrations

FORWARD = """
DO $$ BEGIN
    FOR number IN 64..255 LOOP
        EXECUTE format('CREATE SEQUENCE jobs_attempt_%s MINVALUE 0 START 0', number);
    END LOOP;
END $$;
"""
BACKWARD = """
DO $$ BEGIN
    FOR number IN 64..255 LOOP
        EXECUTE format('DROP SEQUENCE jobs_attempt_%s', number);
    END LOOP;
END $$;
"""


class Migration(migrations.Migration):
    dependencies = [("jobs", "0017_causes")]
    operations = [migrations.RunSQL(FORWARD, BACKWARD)]
