"""Adds the highest price to what alerts remember, and lets notifications wait for their report."""

from django.db import migrations, models

# 0.4.0 matches a price with searches in another subscription, in which a newer worker may take it.
NOTE_UNSEARCHED = """
CREATE FUNCTION alerts_note_unsearched() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO alerts_unsearchedevent (event_id) SELECT NEW.event_id WHERE EXISTS (SELECT FROM alerts_searchkey);
    RETURN NULL;
END $$;
CREATE TRIGGER alerts_seenprice_unsearched AFTER INSERT OR UPDATE OF event_id ON alerts_seenprice FOR EACH ROW
WHEN (current_setting('winecellar.searches_are_matched', true) IS DISTINCT FROM 'yes')
EXECUTE FUNCTION alerts_note_unsearched();
CREATE TRIGGER alerts_seenspecialprice_unsearched AFTER INSERT OR UPDATE OF event_id ON alerts_seenspecialprice
FOR EACH ROW WHEN (current_setting('winecellar.searches_are_matched', true) IS DISTINCT FROM 'yes')
EXECUTE FUNCTION alerts_note_unsearched();
"""


class Migration(migrations.Migration):
    dependencies = [
        ("alerts", "0027_any_alert_without_price"),
    ]

    operations = [
        migrations.CreateModel(
            name="UnsearchedEvent",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("event_id", models.TextField()),
            ],
            options={
                "default_permissions": (),
            },
        ),
        migrations.AddField(
            model_name="alert",
            name="highest_currency",
            field=models.CharField(blank=True, db_default="", default="", max_length=3),
        ),
        migrations.AddField(
            model_name="alert",
            name="highest_price",
            field=models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True),
        ),
        migrations.AddField(
            model_name="alert",
            name="known_offer_id",
            field=models.TextField(blank=True, db_default="", default=""),
        ),
        migrations.AddField(
            model_name="alert",
            name="matched_email_at",
            field=models.DateTimeField(blank=True, null=True),
        ),
        migrations.AddField(
            model_name="alertmatch",
            name="highest_currency",
            field=models.CharField(blank=True, db_default="", default="", max_length=3),
        ),
        migrations.AddField(
            model_name="alertmatch",
            name="highest_price",
            field=models.DecimalField(blank=True, decimal_places=2, max_digits=14, null=True),
        ),
        migrations.AddField(
            model_name="alertmatch",
            name="known_offer_id",
            field=models.TextField(blank=True, db_default="", default=""),
        ),
        migrations.AddField(
            model_name="alertmatch",
            name="recheck_at",
            field=models.DateTimeField(null=True),
        ),
        migrations.AddField(
            model_name="notification",
            name="awaited_merchant_id",
            field=models.TextField(blank=True, db_default="", default=""),
        ),
        migrations.AddField(
            model_name="notification",
            name="other_wines",
            field=models.IntegerField(db_default=0, default=0),
        ),
        migrations.AddField(
            model_name="notification",
            name="report_after",
            field=models.DateTimeField(null=True),
        ),
        migrations.RunSQL(NOTE_UNSEARCHED, "DROP FUNCTION alerts_note_unsearched CASCADE"),
    ]
