"""Lets a wait keep the shop's answer in place of a webhook's prices, and a page the ID of its product."""

from django.db import migrations, models

# Their columns stay, since 0.15.0 reads them. Each is nullable or has a default.
UNUSED_FIELDS = [
    migrations.RemoveField("listing", "entered_price"),
    migrations.RemoveField("listing", "discounted_price"),
    migrations.RemoveField("listwait", "replaced"),
    migrations.RemoveField("listwait", "outdated"),
    migrations.RemoveField("listwait", "entered_price"),
    migrations.RemoveField("listwait", "displayed_price"),
    migrations.RemoveField("variableproduct", "is_sold"),
    migrations.RemoveField("variableproduct", "changed_at"),
]
CHANGED_FIELDS = [
    migrations.RenameField("listwait", "is_urgent", "is_unanswered"),
    migrations.AlterField(
        "listwait",
        "is_unanswered",
        models.BooleanField(
            default=True, db_column="is_urgent", help_text="Whether the shop has yet to confirm its listing."
        ),
    ),
    migrations.AlterField(
        "variableproduct",
        "variations",
        models.JSONField(default=dict, help_text="Has the product IDs of its variations as keys."),
    ),
]
SET_DEFAULTS = """
ALTER TABLE pricing_listwait ALTER COLUMN replaced SET DEFAULT '[]';
ALTER TABLE pricing_variableproduct ALTER COLUMN is_sold SET DEFAULT true;
"""


class Migration(migrations.Migration):
    dependencies = [("pricing", "0093_one_alarm_for_missing_prices")]

    operations = [
        migrations.RunSQL(SET_DEFAULTS, migrations.RunSQL.noop, state_operations=[*UNUSED_FIELDS, *CHANGED_FIELDS]),
        migrations.AddField(
            "listwait",
            "is_for_sale",
            models.BooleanField(default=True, db_default=True, help_text="According to that webhook."),
        ),
        migrations.AddField(
            "listwait",
            "quantity",
            models.BigIntegerField(null=True, help_text="Its stock count, which the shop’s answer lacks."),
        ),
        migrations.AddField(
            "listwait",
            "answer",
            models.JSONField(null=True, help_text="The title and the prices that the shop has shown since."),
        ),
        migrations.AddField(
            "listwait", "checked_at", models.DateTimeField(null=True, help_text="When we last finished asking for it.")
        ),
        migrations.AddField(
            "sitemappage",
            "system_id",
            models.TextField(null=True, help_text="Of its WooCommerce product. NULL if no reading has noted it."),
        ),
    ]
