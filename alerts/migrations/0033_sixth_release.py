"""Makes the changes of 0.5.0."""

from django.contrib.postgres.search import SearchQueryField
from django.db import migrations, models
from django.db.models import Q

from jobs.lib.squashed_migrations import SquashedMigration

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
# The events that alert-matching has handled, and that still wait for search-alerts.
NOTE_QUEUED = """
INSERT INTO alerts_unsearchedevent (event_id)
SELECT event_id FROM jobs_delivery delivery
WHERE subscription_id = (SELECT id FROM jobs_subscription WHERE name = 'search-alerts')
  AND EXISTS (SELECT FROM processed_messages WHERE consumer_name = 'alert-matching' AND event_id = delivery.event_id)
ORDER BY id
"""
# What an alert remembers of a merged wine holds for the wine that has replaced it.
FOLLOW_MERGES = """
INSERT INTO alerts_alertmatch (alert_id, wine_id, state, price, currency, last_notified_at, reported_at)
SELECT alert_id, wine.merged_into_id, state, price, currency, last_notified_at, reported_at
FROM alerts_alertmatch JOIN pricing_wine wine ON wine.id = wine_id WHERE wine.merged_into_id IS NOT NULL
ON CONFLICT (alert_id, wine_id) DO NOTHING
"""


class Migration(SquashedMigration):
    replaces = [
        ("alerts", "0027_any_alert_without_price"),
        ("alerts", "0028_memories"),
        ("alerts", "0029_indexes_of_waiting_news"),
        ("alerts", "0030_silence_emails"),
        ("alerts", "0031_wishes"),
    ]
    dependencies = [
        ("alerts", "0026_fifth_release"),
        ("jobs", "0032_fourth_release"),
        ("pricing", "0063_fifth_release"),
    ]

    operations = [
        migrations.RemoveConstraint("alert", "alerts_alert_wine_or_search"),
        migrations.AddConstraint(
            "alert",
            models.CheckConstraint(
                name="alerts_alert_wine_or_search",
                condition=Q(wine__isnull=False, search__isnull=True)
                | Q(wine__isnull=True, search__isnull=False, kind__in=["threshold", "any"]),
            ),
        ),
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
        migrations.AddIndex(
            "alertmatch",
            models.Index(
                name="alerts_alertmatch_recheck", fields=["recheck_at"], condition=Q(recheck_at__isnull=False)
            ),
        ),
        migrations.AddIndex(
            "notification",
            models.Index(name="alerts_notification_waiting", fields=["alert"], condition=Q(report_after__isnull=False)),
        ),
        migrations.AddField(
            model_name="alert",
            name="silence_emailed_at",
            field=models.DateTimeField(blank=True, null=True),
        ),
        migrations.AddField(
            model_name="alert",
            name="reads_operators",
            field=models.BooleanField(db_default=False, default=True),
        ),
        migrations.AddField(
            model_name="alert",
            name="wish",
            field=models.JSONField(blank=True, null=True),
        ),
        migrations.AddField(
            model_name="searchkey",
            name="wish_query",
            field=SearchQueryField(null=True),
        ),
        # Rows change last, since Postgres alters no table with checks that wait for the commit.
        migrations.RunSQL(NOTE_QUEUED, migrations.RunSQL.noop),
        migrations.RunSQL(FOLLOW_MERGES, migrations.RunSQL.noop),
    ]
