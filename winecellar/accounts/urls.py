"""Defines the URLs for signing up, in and out, and for account pages. allauth looks the pages up by these names."""

from allauth.account import views as allauth
from allauth.mfa.base import views as second_factor
from allauth.mfa.recovery_codes import views as recovery_codes
from allauth.mfa.totp import views as totp
from django.urls import path, re_path
from django.views.decorators.http import require_POST

from security.sent_forms import adds_something
from winecellar.accounts import link_views, views

urlpatterns = [
    path("sign-up", views.SignUpView.as_view(), name="account_signup"),
    path("sign-up/check-your-email", allauth.email_verification_sent, name="account_email_verification_sent"),
    path(
        "confirm-address/<str:key>",
        link_views.confirmation_link(views.ConfirmAddressView.as_view()),
        name="account_confirm_email",
    ),
    path("unsubscribe/mailbox/<str:key>", link_views.block_mailbox, name="block-mailbox"),
    path("sign-in", allauth.login, name="account_login"),
    path("sign-in/code", second_factor.authenticate, name="mfa_authenticate"),
    path("sign-in/account-closed", allauth.account_inactive, name="account_inactive"),
    path("sign-out", require_POST(allauth.logout), name="account_logout"),
    path("new-password", allauth.password_reset, name="account_reset_password"),
    path("new-password/check-your-email", allauth.password_reset_done, name="account_reset_password_done"),
    path("new-password/done", allauth.password_reset_from_key_done, name="account_reset_password_from_key_done"),
    re_path(
        r"^new-password/(?P<uidb36>[0-9A-Za-z]+)-(?P<key>[^/]+)\Z",
        link_views.reset_link(views.SetPasswordView.as_view()),
        name="account_reset_password_from_key",
    ),
    path("account", views.account, name="account"),
    path("account/email", views.AddressView.as_view(), name="account_email"),
    path("account/password", views.ChangePasswordView.as_view(), name="account_change_password"),
    path("account/password/first", views.first_password, name="account_set_password"),
    path("account/confirm-password", allauth.reauthenticate, name="account_reauthenticate"),
    path("account/confirm-code", second_factor.reauthenticate, name="mfa_reauthenticate"),
    path("account/two-step", second_factor.index, name="mfa_index"),
    path("account/two-step/turn-on", views.turn_on_two_step, name="mfa_activate_totp"),
    path("account/two-step/turn-off", totp.deactivate_totp, name="mfa_deactivate_totp"),
    path(
        "account/recovery-codes",
        views.redirect_if_unreadable(recovery_codes.view_recovery_codes),
        name="mfa_view_recovery_codes",
    ),
    path(
        "account/recovery-codes/new",
        views.redirect_if_unreadable(adds_something(recovery_codes.generate_recovery_codes)),
        name="mfa_generate_recovery_codes",
    ),
    path(
        "account/recovery-codes/download",
        views.redirect_if_unreadable(recovery_codes.download_recovery_codes),
        name="mfa_download_recovery_codes",
    ),
    path("account/data", views.export_data, name="account-data"),
    path("account/delete", views.erase_account, name="account-erase"),
]
