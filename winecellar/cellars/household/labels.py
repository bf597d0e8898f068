"""Holds the household's messages and errors."""

from django.template.defaultfilters import pluralize

NAME = "Your name"
NAME_HELP = "Your household sees this name beside your notes. It never sees your email address."
ENTER_NAME = "Enter the name that your household will see."
NAME_TAKEN = "This name is already used in this cellar. Choose a different one."
ONLY_MANAGER = "Only the owner of this cellar can invite and remove members."
OWNER_CANNOT_LEAVE = "You own this cellar, so you can’t leave it. You can remove its members."
LAST_MEMBER = "You’re now the last member, so leaving would delete the cellar. Nothing was changed."
CONFIRM_BEFORE_INVITING = "Confirm your email address before you invite someone."
LINK_ENDED = "This invitation no longer works. Ask for a new link."
ALREADY_HERE = "You already use this cellar."
LEAVE_FIRST = "You already share another cellar. Leave it before you join this one."
REMOVE_MEMBERS_FIRST = "You share your own cellar with others. Remove its members before you join this one."
ACCOUNT_EXISTS = "There already is an account with this email address. Sign in to join."
JOIN_AFTER_SIGN_IN = "To join the cellar, open the invitation again once you’re signed in."
JOINED = "You have joined the cellar."
BROUGHT = "You have joined the cellar, and brought a copy of your own."
NOT_BROUGHT = "You have joined the cellar, but we couldn’t copy your own. {reason}"
BROUGHT_AFTER_ANSWER = (
    "You have joined the cellar. We haven’t copied your own yet, because both have some of the same wines."
)
BROUGHT_IN_PART = "You have joined the cellar. We couldn’t copy some rows of your own, which are listed below."
LEFT = "You have left the shared cellar. This is your own."
REMOVED = "{name} no longer has access to this cellar."
REVOKED = "The invitation was revoked."
REVOKED_TOO_LATE = "This invitation was already used or revoked."
OWN_BOTTLES_FILE = "Copy of own cellar"
DEPARTURE_FILE = "my-bottles-{day:%Y-%m-%d}"  # without its ending


def describe_contents(bottles: int, notes: int) -> str:
    counts = {"bottle": bottles, "note": notes}
    return " and ".join(f"{count:,} {thing}{pluralize(count)}" for thing, count in counts.items() if count)
