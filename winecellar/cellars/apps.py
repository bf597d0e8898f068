from django.apps import AppConfig


class CellarsConfig(AppConfig):
    name = "winecellar.cellars"
    verbose_name = "Cellars"

    def ready(self) -> None:
        from pricing import callbacks
        from winecellar.accounts import callbacks as accounts
        from winecellar.cellars import checks  # noqa: F401  (importing it registers them)
        from winecellar.cellars.bottles import corrections, owned_wines
        from winecellar.cellars.household import invitations, personal_data
        from winecellar.cellars.json_link.services import revoke_link
        from winecellar.cellars.my_wines import site_search

        callbacks.move_bottles.connect(corrections.move_to_wine)
        callbacks.list_bottles_matched_by_name.connect(corrections.list_matched_by_name)
        callbacks.match_bottles_again.connect(corrections.match_again)
        callbacks.list_owned_wines.connect(owned_wines.list_owned_wines)
        callbacks.open_own_wines.connect(site_search.open_own_wines)
        accounts.revoke_json_link.connect(revoke_link)
        accounts.revoke_invitations.connect(invitations.revoke_all)
        accounts.shares_cellar.connect(personal_data.shares_cellar)
        accounts.stop_sharing_cellar.connect(personal_data.stop_sharing)
        accounts.leave_household.connect(personal_data.leave_household)
        accounts.list_shared_bottles.connect(personal_data.list_shared_bottles)
        accounts.list_shared_notes.connect(personal_data.list_shared_notes)
