"""Defines the texts of account emails, messages and errors. Messages of allauth without a text here are not shown."""

from dataclasses import dataclass, replace
from datetime import timedelta

from django.conf import settings

MESSAGES = {
    "account/messages/email_confirmed.txt": "Thanks, {email} is confirmed. We’ll send your alerts there.",
    "account/messages/email_confirmation_failed.txt": (
        "{email} belongs to another account. Sign in with it, or reset its password."
    ),
    "account/messages/email_deleted.txt": "We cancelled the change to {email}.",
    "account/messages/logged_out.txt": "You’re signed out.",
    "account/messages/password_changed.txt": "Your password was changed. You’re signed out on all other devices.",
    "mfa/messages/totp_activated.txt": "Two-step sign-in is on. You’re signed out on all other devices.",
    "mfa/messages/totp_deactivated.txt": "Two-step sign-in is off.",
    "mfa/messages/recovery_codes_generated.txt": "You have new recovery codes.",
}

ERRORS = {
    "account_inactive": "This account is closed.",
    "duplicate_email": "This is already your email address.",
    "email_password_mismatch": "Wrong email or password.",
    "email_taken": "This email address belongs to another account.",
    "enter_current_password": "Wrong password.",
    "incorrect_password": "Wrong password.",
    "too_many_login_attempts": "Too many failed attempts. Wait 15 minutes, or reset your password.",
    "rate_limited": "Too many attempts. Please wait a few minutes and try again.",
    "invalid_password_reset": "This link has expired or was already used.",
}

SECOND_FACTOR_ERRORS = {
    "incorrect_code": "Wrong code. Enter the one your app shows now, or a recovery code that you haven’t used yet.",
    "incorrect_first_code": "Wrong code. Enter the one your app shows now.",
    "unverified_email": "Please confirm your email address first.",
    "unreadable": "We can’t read your two-step sign-in settings. Reply to any of our emails, and we’ll help.",
}

LINK_SENT = "We’re sending a link to {email}. Click it to confirm the address."
LINK_SENT_BEFORE = "You just asked for a link to {email}. Check your spam folder, or try again in a few minutes."
LINK_DELAYED = "We’ll send the link to {email} as soon as we can."
SIGN_UP_ELSEWHERE_ENDED = (
    "A password was chosen for this address in another browser. For your security, it no longer works. "
    "You can set a new one under Account."
)
PASSWORD_NEEDED = "Your account has no password yet. Click “Forgot your password?” to set one."  # noqa: S105
OTHERS_SIGNED_OUT = "You’re signed out on all other devices."
LINK_NOT_SENT = "This site can’t send emails yet. Ask the person who runs it for the link that confirms {email}."
SIGNED_OUT_NOTHING_SAVED = "Nothing was saved, because you are not signed in. Sign in and try again."
SIGN_IN_TO_CHANGE_ADDRESS = "Sign in to confirm your new email address."
SIGN_UP_CLOSED = "This site isn’t accepting new accounts."
ADMIN_NEEDS_A_SECOND_FACTOR = "Set up two-step sign-in to open the pages for operators."
ADMIN_NEEDS_A_SECOND_FACTOR_OR_LINK = (
    "Set up two-step sign-in to open the pages for operators. On the site’s own computer, you can instead open the link"
    " that “serve” or “runserver” printed in the terminal when it started."
)
NO_MORE_EMAILS = "We can’t send more emails to this address right now. Sign in, or use another address."
ADMIN_CANNOT_BE_ERASED = "You’re an administrator. Ask another administrator to remove your access first."
ERASED = "Your account was deleted."

# --- Emails ---------------------------------------------------------------------------------------------------------

CONFIRM_LIFETIME = timedelta(days=settings.ACCOUNT_EMAIL_CONFIRMATION_EXPIRE_DAYS)
RESET_LIFETIME = timedelta(seconds=settings.PASSWORD_RESET_TIMEOUT)
IGNORE = "Didn’t ask for this? Just ignore this email."
NOT_YOU = "Not you? Reset your password. That signs everyone else out."


@dataclass(frozen=True)
class AccountEmail:
    """The text of one email. `text` may name values of the context in braces.

    `link` is the button's target: a key of the context or of PAGES. `lifetime`: how long to try to send the email.
    `is_unsolicited`: anybody can cause it by entering the address, and its owner can do without it.
    """

    subject: str
    text: str
    button: str
    link: str
    footer: str
    lifetime: timedelta = CONFIRM_LIFETIME
    is_unsolicited: bool = False


PAGES = {
    "reset": "account_reset_password",
    "sign_up": "account_signup",
    "account": "account",
    "alerts": "alerts",
    "wines": "wines",
    "channels": "notification-settings",
    "cellar_settings": "cellar-settings",
    "household": "household",
    "feeds": "feeds-described",
}

CONFIRM_ADDRESS = AccountEmail(
    subject="Confirm your email address",
    text="Please confirm your email address, so that we can send you alerts.",
    button="Confirm email address",
    link="activate_url",
    footer=f"The link works once, within {CONFIRM_LIFETIME.days} days. {IGNORE}",
    is_unsolicited=True,
)

# By allauth's name for the email.
ALLAUTH_EMAILS = {
    "account/email/email_confirmation": CONFIRM_ADDRESS,
    "account/email/email_confirmation_signup": replace(
        CONFIRM_ADDRESS, text="Thanks for signing up for Winecellar. Please confirm your email address."
    ),
    "account/email/account_already_exists": AccountEmail(
        subject="You already have an account",
        text="You already have a Winecellar account with this email address. Sign in with your password, or reset it.",
        button="Reset password",
        link="reset",
        footer="Didn’t try to sign up? Just ignore this email.",
        is_unsolicited=True,
    ),
    "account/email/unknown_account": AccountEmail(
        subject="There is no account with this email address",
        text="You asked to reset your Winecellar password, but there is no account with this email address. "
        "Did you sign up with a different address?",
        button="Sign up",
        link="sign_up",
        footer=IGNORE,
        is_unsolicited=True,
    ),
    "account/email/password_reset_key": AccountEmail(
        subject="Reset your password",
        text="Use this link to choose a new password for your Winecellar account.",
        button="Reset password",
        link="password_reset_url",
        footer=f"The link works once, within {RESET_LIFETIME.total_seconds() / 60:.0f} minutes. {IGNORE}",
        lifetime=RESET_LIFETIME,
    ),
    "account/email/password_changed": AccountEmail(
        subject="Your password was changed",
        text="Your Winecellar password was changed. You’re signed out on all other devices.",
        button="Reset password",
        link="reset",
        footer="Not you? Reset your password now.",
    ),
    "account/email/password_reset": AccountEmail(
        subject="Your password was changed",
        text="Your Winecellar password was reset. You’re signed out on all devices. If you use chat "
        "notifications, webhooks, a feed link or a link to your cellar, turn them on again.",
        button="Open settings",
        link="channels",
        footer="Not you? Someone else can read your email. Secure your mailbox, then reset your password.",
    ),
    "account/email/email_changed": AccountEmail(
        subject="Your email address was changed",
        text="Your Winecellar account has a new email address. We no longer send alerts to this one.",
        button="Open account",
        link="account",
        footer="Not you? Reply to this email right away.",
    ),
    "account/email/email_deleted": AccountEmail(
        subject="Your email address stays the same",
        text="The change to your Winecellar email address was cancelled.",
        button="Open account",
        link="account",
        footer=NOT_YOU,
    ),
    "mfa/email/totp_activated": AccountEmail(
        subject="Two-step sign-in is on",
        text="You now need a code from your authenticator app to sign in to Winecellar.",
        button="Open account",
        link="account",
        footer=NOT_YOU,
    ),
    "mfa/email/totp_deactivated": AccountEmail(
        subject="Two-step sign-in is off",
        text="You now only need your password to sign in to Winecellar.",
        button="Open account",
        link="account",
        footer=NOT_YOU,
    ),
    "mfa/email/recovery_codes_generated": AccountEmail(
        subject="You have new recovery codes",
        text="You have new recovery codes for your Winecellar account. The old ones no longer work.",
        button="Open account",
        link="account",
        footer=NOT_YOU,
    ),
}

# Sent by our own code.
NOTICES = {
    "address_change_requested": AccountEmail(
        subject="Your email address is about to change",
        text="The email address of your Winecellar account will change to {new_email} once you click the link that "
        "we’re sending there.",
        button="Reset password",
        link="reset",
        footer="Not you? Reset your password now. That cancels the change and signs everyone else out.",
    ),
    "merchant_silent": AccountEmail(
        subject="Your prices on Winecellar are about to expire",
        text="We haven’t received any prices from {name} since {heard_on}. To keep your offers on Winecellar, send "
        "us a price or your price list before {ends_on}. An unchanged price is enough.",
        button="How to send prices",
        link="feeds",
        footer="If you already send prices, check that your key is still valid and that your webhooks are turned on.",
    ),
    "channel_added": AccountEmail(
        subject="New channel for your alerts",
        text="{channel} now receives your Winecellar alerts.",
        button="Open settings",
        link="channels",
        footer="Not you? Remove it and change your password.",
    ),
    "json_link_created": AccountEmail(
        subject="You have a new link to your cellar",
        text="You created a link to your cellar at Winecellar for other apps. Anyone with the link can see your "
        "bottles, where they are and what they are worth.",
        button="Open settings",
        link="cellar_settings",
        footer="Not you? Change your password, which also ends the link.",
    ),
    "feed_link_created": AccountEmail(
        subject="You have a new feed link",
        text="You created a link to your Winecellar alerts for a feed reader. Anyone with the link can read them.",
        button="Open settings",
        link="channels",
        footer="Not you? Remove the link and change your password.",
    ),
    "member_joined": AccountEmail(
        subject="Your cellar has a new member",
        text="“{name}” used your invitation, and can now see and change your cellar at Winecellar.",
        button="See members",
        link="household",
        footer="Not who you invited? Remove the member. If you sent no invitation, change your password too.",
    ),
    "member_removed": AccountEmail(
        subject="You were removed from a shared cellar",
        text="The owner removed you from the cellar that you shared at Winecellar. You now use your own cellar again. "
        "It has a copy of your notes, under “Notes”. Any bottles that you added stay in the shared cellar, and "
        "you can download a copy of them.",
        button="Open household",
        link="household",
        footer="Didn’t expect this? Ask the owner for a new invitation.",
    ),
    "own_account_separated": AccountEmail(
        subject="You no longer share a cellar",
        text="You used a link from our email in a new browser before you had confirmed your address. Someone else "
        "could have created your Winecellar account, so it no longer shares a cellar. No bottles were deleted.",
        button="Open household",
        link="household",
        footer="Was it your household? The owner of the cellar can send a new invitation.",
    ),
    "other_account_separated": AccountEmail(
        subject="You no longer share a cellar with “{name}”",
        text="The account of “{name}” was recovered through an email address that was never confirmed. It may now "
        "belong to someone else, so you no longer share a cellar with it. No bottles were deleted.",
        button="Open household",
        link="household",
        footer="Still the same person? The owner of the cellar can send a new invitation.",
    ),
    "alert_requested": AccountEmail(
        "Activate your alert for {wine}",
        "You asked us to email you about the price of {wine}. Activate the alert to start.",
        "Activate alert",
        "activate_url",
        f"The link works for {CONFIRM_LIFETIME.days} days. {IGNORE}",
        is_unsolicited=True,
    ),
    "wine_retired": AccountEmail(
        subject="A wine in your alerts is no longer listed",
        text="We no longer list {wine}, so your alerts for it have ended.",
        button="See my alerts",
        link="alerts",
        footer="You can delete alerts you no longer need.",
    ),
    "bottle_missing": AccountEmail(
        subject="We can’t find your bottle at {host}",
        text="We haven’t found a price for {wine} on the page that you follow at {host} for a while. {reason}",
        button="See my alerts",
        link="alerts",
        footer="Open the alert to choose the bottle again, or delete it if you no longer need it.",
    ),
    "test": AccountEmail(
        subject="Test email from Winecellar",
        text="This is the test email that you asked for. Alerts come from the same address.",
        button="Find a wine",
        link="wines",
        footer="In your spam folder? Check the SPF and DKIM records of the sender’s domain.",
    ),
    "changed_by_administrator": AccountEmail(
        subject="An administrator changed your account",
        text="An administrator changed these settings in your Winecellar account: {changes}.",
        button="Open account",
        link="account",
        footer="Didn’t expect this? Reply to this email.",
    ),
}


# --- Form fields and their errors ---------------------------------------------------------------------------------

ENTER_EMAIL = "Enter your email address."
INVALID_EMAIL = "Enter a valid email address, such as anna@example.com."
EMAIL_NOT_ASCII = "Use an email address without accents or special characters."
PASSWORD_RULES = "At least 10 characters, and not a common password."  # noqa: S105
ENTER_NEW_PASSWORD = "Enter a password."  # noqa: S105
ENTER_PASSWORD = "Enter your password."  # noqa: S105
ENTER_CODE = "Enter the code from your app."
