"""Gives each offer an ID of its own, and the one page of offers to all who could see either of the two."""

from django.conf import settings
from django.contrib.postgres.operations import ValidateConstraint
from django.db import migrations

# The partitions were once two tables, and each counted for itself. Nothing refers to an offer by its ID.
RENUMBER = """
UPDATE pricing_specialoffer special SET id = nextval('pricing_offer_id_seq')
WHERE EXISTS (SELECT FROM pricing_offer plain WHERE plain.id = special.id)
"""
# Django's admin also shows a page to those who may change its rows.
OPENED_A_PAGE = ["change_offer", "view_specialoffer", "change_specialoffer"]


def move_permissions(apps, schema_editor):
    """Moves them to the one model. They still work in 0.14.0, since Django checks only their app and codename."""
    database = schema_editor.connection.alias
    content_types = apps.get_model("contenttypes", "ContentType").objects.using(database)
    permissions = apps.get_model("auth", "Permission").objects.using(database)
    offers, _ = content_types.get_or_create(app_label="pricing", model="anyoffer")
    old = permissions.filter(content_type__app_label="pricing", content_type__model__in=["offer", "specialoffer"])
    for codename, name in apps.get_model("pricing", "AnyOffer")._meta.permissions:
        old.filter(codename=codename).update(content_type=offers, name=name)

    view, _ = permissions.get_or_create(content_type=offers, codename="view_offer", defaults={"name": "Can view offer"})
    for permission in permissions.filter(content_type=offers, codename__in=OPENED_A_PAGE):
        view.user_set.add(*permission.user_set.values_list("pk", flat=True))
        view.group_set.add(*permission.group_set.values_list("pk", flat=True))


class Migration(migrations.Migration):
    dependencies = [
        ("pricing", "0085_one_offer_model"),
        ("auth", "0012_alter_user_first_name_max_length"),
        ("contenttypes", "0002_remove_content_type_name"),
        migrations.swappable_dependency(settings.AUTH_USER_MODEL),
    ]

    operations = [
        ValidateConstraint("anyoffer", "pricing_anyoffer_price"),
        ValidateConstraint("anyoffer", "pricing_anyoffer_terms"),
        ValidateConstraint("anyoffer", "pricing_anyoffer_native"),
        ValidateConstraint("anyoffer", "pricing_anyoffer_tax"),
        migrations.RunPython(move_permissions),
        migrations.RunSQL(RENUMBER),  # last, so that its rows are locked only briefly
    ]
