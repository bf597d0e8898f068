"""Adds the members of a cellar, their names and invitations, and who wrote a note."""

# squawk: adding-foreign-key-constraint: the tables are new and empty
# squawk: constraint-missing-not-valid: the tables are new and empty
# squawk: ban-drop-not-null: 0.2.0 finds cellars by their owner, and values the others without reading it

from django.conf import settings
from django.db import migrations, models

ALLOW_NO_OWNER = "ALTER TABLE cellars_cellar ALTER COLUMN owner_id DROP NOT NULL"
REQUIRE_OWNER = "ALTER TABLE cellars_cellar ALTER COLUMN owner_id SET NOT NULL"
ERASE_WITH_USER_OR_CELLAR = """
ALTER TABLE cellars_membership
    ADD CONSTRAINT cellars_membership_user FOREIGN KEY (user_id) REFERENCES accounts_user (id) ON DELETE CASCADE;
ALTER TABLE cellars_author
    ADD CONSTRAINT cellars_author_user FOREIGN KEY (user_id) REFERENCES accounts_user (id) ON DELETE CASCADE,
    ADD CONSTRAINT cellars_author_cellar FOREIGN KEY (cellar_id) REFERENCES cellars_cellar (id) ON DELETE CASCADE;
ALTER TABLE cellars_invitation
    ADD CONSTRAINT cellars_invitation_user FOREIGN KEY (created_by_id) REFERENCES accounts_user (id) ON DELETE CASCADE,
    ADD CONSTRAINT cellars_invitation_cellar FOREIGN KEY (cellar_id) REFERENCES cellars_cellar (id) ON DELETE CASCADE;
"""


def user_key():
    return models.ForeignKey(settings.AUTH_USER_MODEL, models.CASCADE, related_name="+", db_constraint=False)


def author_key():
    return models.ForeignKey(
        "cellars.author", models.SET_NULL, null=True, blank=True, related_name="+", db_constraint=False, db_index=False
    )


class Migration(migrations.Migration):
    dependencies = [
        ("cellars", "0009_grapes_and_imported_values"),
        migrations.swappable_dependency(settings.AUTH_USER_MODEL),
    ]

    operations = [
        # AlterField alone would drop the foreign key, and check it again while the table is locked.
        migrations.RunSQL(
            ALLOW_NO_OWNER,
            REQUIRE_OWNER,
            state_operations=[
                migrations.AlterField(
                    model_name="cellar",
                    name="owner",
                    field=models.OneToOneField(
                        settings.AUTH_USER_MODEL, models.CASCADE, null=True, related_name="cellar"
                    ),
                ),
            ],
        ),
        migrations.CreateModel(
            name="Membership",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                (
                    "user",
                    models.OneToOneField(
                        settings.AUTH_USER_MODEL, models.CASCADE, related_name="+", db_constraint=False
                    ),
                ),
                ("cellar", models.ForeignKey("cellars.cellar", models.CASCADE, related_name="memberships")),
                ("joined_at", models.DateTimeField()),
            ],
            options={"ordering": ("id",)},
        ),
        migrations.CreateModel(
            name="Author",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("user", user_key()),
                (
                    "cellar",
                    models.ForeignKey(
                        "cellars.cellar", models.CASCADE, related_name="authors", db_constraint=False, db_index=False
                    ),
                ),
                ("name", models.CharField(max_length=40)),
            ],
            options={
                "constraints": [models.UniqueConstraint(fields=("cellar", "user"), name="cellars_author_identity")]
            },
        ),
        migrations.CreateModel(
            name="Invitation",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False)),
                ("created_by", user_key()),
                (
                    "cellar",
                    models.ForeignKey(
                        "cellars.cellar", models.CASCADE, related_name="invitations", db_constraint=False
                    ),
                ),
                ("token_sha256", models.CharField(max_length=64)),
                ("created_at", models.DateTimeField()),
                ("expires_at", models.DateTimeField()),
            ],
            options={
                "ordering": ("id",),
                "constraints": [models.UniqueConstraint(fields=("token_sha256",), name="cellars_invitation_token")],
            },
        ),
        migrations.RunSQL(ERASE_WITH_USER_OR_CELLAR, migrations.RunSQL.noop),
        migrations.AddField(model_name="bottle", name="author", field=author_key()),
        migrations.AddField(model_name="consumption", name="author", field=author_key()),
    ]
