"""Routes the pages of the cellar, its bottles, and imports and exports."""

from django.urls import path

from winecellar.cellars.household import join_views
from winecellar.cellars.household import views as household
from winecellar.cellars.photos import views as photos
from winecellar.cellars.views import adding, bottles, cellar, diary, imports, questions, settings, value

urlpatterns = [
    path("cellar", cellar.cellar_page, name="cellar"),
    path("cellar/value", value.value_page, name="cellar-value"),
    path("cellar/settings", settings.cellar_settings, name="cellar-settings"),
    path("cellar/household", household.household_page, name="household"),
    path("cellar/household/invite", household.invite, name="household-invite"),
    path("cellar/household/invitations/<int:pk>/revoke", household.revoke, name="household-revoke"),
    path("cellar/household/members/<int:pk>/remove", household.remove, name="household-remove"),
    path("cellar/household/leave", household.leave, name="household-leave"),
    path("cellar/household/copy", household.copy_own_bottles, name="household-copy"),
    path("cellar/join/<str:key>", join_views.join, name="household-join"),
    path("cellar/add", adding.add_search, name="bottle-search"),
    path("cellar/add/other", adding.add_other, name="bottle-add-other"),
    path("cellar/add/<str:wine_id>", adding.add_wine, name="bottle-add"),
    path("cellar/bottles/<int:pk>", bottles.bottle_page, name="bottle"),
    path("cellar/bottles/<int:pk>/edit", bottles.bottle_edit, name="bottle-edit"),
    path("cellar/bottles/<int:pk>/wine", bottles.bottle_wine, name="bottle-wine"),
    path("cellar/bottles/<int:pk>/guess", questions.answer, name="bottle-guess"),
    path("cellar/bottles/<int:pk>/open", diary.open_bottle, name="bottle-open"),
    path("cellar/bottles/<int:pk>/receive", bottles.bottle_receive, name="bottle-receive"),
    path("cellar/bottles/<int:pk>/consume", bottles.bottle_consume, name="bottle-consume"),
    path("cellar/bottles/<int:pk>/move", bottles.bottle_move, name="bottle-move"),
    path("cellar/bottles/<int:pk>/remove", bottles.bottle_remove, name="bottle-remove"),
    path("cellar/bottles/<int:pk>/small.webp", photos.picture_file, {"size": "small"}, name="bottle-picture-small"),
    path("cellar/bottles/<int:pk>/large.webp", photos.picture_file, {"size": "large"}, name="bottle-picture"),
    path("cellar/bottles/<int:pk>/delete-photo", photos.delete_picture, name="bottle-picture-delete"),
    path("cellar/photos", photos.new_photo, name="photo-new"),
    path("cellar/photos/<int:pk>", photos.photo_page, name="photo"),
    path("cellar/photos/<int:pk>/large.webp", photos.photo_file, name="photo-file"),
    path("cellar/photos/<int:pk>/add", adding.add_from_label, name="photo-add-other"),
    path("cellar/photos/<int:pk>/add/<str:wine_id>", photos.add_bottle, name="photo-add"),
    path("cellar/photos/<int:pk>/keep/<int:bottle_id>", photos.keep_photo, name="photo-keep"),
    path("cellar/consumed/<int:pk>/undo", bottles.bottle_undo_consumption, name="bottle-undo-consumption"),
    path("cellar/diary", diary.diary_page, name="diary"),
    path("cellar/diary/<int:pk>", diary.edit_entry, name="diary-entry"),
    path("cellar/matches", questions.questions_page, name="cellar-matches"),
    path("cellar/export", imports.export, name="cellar-export"),
    path("cellar/import", imports.upload, name="cellar-import"),
    path("cellar/imports/<int:pk>", imports.import_page, name="import"),
    path("cellar/imports/<int:pk>/columns", imports.import_columns, name="import-columns"),
    path("cellar/imports/<int:pk>/apply", imports.import_apply, name="import-apply"),
    path("cellar/imports/<int:pk>/undo", imports.import_undo, name="import-undo"),
    path("cellar/imports/<int:pk>/discard", imports.import_discard, name="import-discard"),
]
