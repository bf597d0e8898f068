"""Takes unused fields out of the models, deletes unused permissions, and gives the table of offers its sequence."""

from django.db import migrations

# Their columns stay, since 0.15.0 reads them. Each is nullable or has a default.
UNUSED_FIELDS = [
    migrations.RemoveField("cataloguefile", "lapsing"),
    migrations.RemoveField("cataloguefile", "lapsing_listings"),
    migrations.RemoveField("listing", "is_pair_assumed"),
    migrations.RemoveField("listwait", "discounted_price"),
    migrations.RemoveField("listwait", "has_new_details"),
]
UNUSED_PERMISSIONS = [
    "add_offer",
    "change_offer",
    "delete_offer",
    "add_specialoffer",
    "change_specialoffer",
    "delete_specialoffer",
    "view_specialoffer",
]


def delete_permissions(apps, schema_editor):
    """Deletes them, since a new database could not load a fixture with a group that has one."""
    permissions = apps.get_model("auth", "Permission").objects.using(schema_editor.connection.alias)
    permissions.filter(content_type__app_label="pricing", codename__in=UNUSED_PERMISSIONS).delete()


class Migration(migrations.Migration):
    dependencies = [("pricing", "0091_only_untaxed_documents")]

    operations = [
        migrations.SeparateDatabaseAndState(state_operations=UNUSED_FIELDS),
        migrations.AlterModelOptions(
            "anyoffer",
            {"verbose_name": "offer", "default_permissions": (), "permissions": (("view_offer", "Can view offer"),)},
        ),
        migrations.RunPython(delete_permissions, migrations.RunPython.noop),
        # Django resets only a sequence that the model's own table owns. Last, so that it is locked only briefly.
        migrations.RunSQL(
            "ALTER SEQUENCE pricing_offer_id_seq OWNED BY pricing_anyoffer.id",
            "ALTER SEQUENCE pricing_offer_id_seq OWNED BY pricing_offer.id",
        ),
    ]
