"""Holds the texts of the setup and of the mailbox page."""

STARTING = "Starting Winecellar. The first start can take a minute."
SITE_RUNS = "Winecellar is running at {url}. Press Ctrl-C to stop it."
OPEN_SETUP_LINK = """Winecellar is running. Open this link to set it up:

    {link}

The link works once, within {hours} hours. Press Ctrl-C to stop the site."""
OPEN_BROWSER_LINK = """To use Shops, Mailbox and Admin without two-step sign-in, open this link once in your browser:

    {link}
"""
EMAILS_STAY_HERE = "EMAIL_URL is not set, so emails are not sent. Read them at {url}."
ONLY_PAGES_RUN = "Alerts, emails and search need “manage.py run_worker” too, in another terminal."
LINKS_LEAD_ELSEWHERE = "Links in emails lead to {site_url}. To change that, set SITE_URL={url} for all commands."

CODE_HELP = "The part after “#” in the link that “winecellar serve” printed."
RATES_HELP = (
    "The site gets them from the European Central Bank. Without them, it converts prices by built-in rates, which get "
    "out of date. You can change this under Shops."
)
ENTER_CODE = "Enter the setup code."
WRONG_CODE = "This link has expired or is incomplete. Use the newest one, or restart the site to get a new link."
ADDRESS_TAKEN = "This address already has an account. Use another one, or sign in and delete that account first."
SECOND_FACTOR_NEXT = "Your account is ready. Others can reach this site, so set up two-step sign-in next."

TEST_SENT = "We sent a test email to {email}. If it doesn’t arrive, check your spam folder."
TEST_STORED = "The test email was not sent, because this site has no email provider. You can read it in the Mailbox."
TEST_NOT_DELIVERED = "The test email was not sent, because EMAIL_URL is one for development, such as consolemail://."
TEST_WRONG_TLS = "The test email could not be sent. {problem} {remedy}"
TEST_FAILED = "The test email could not be sent. {reason} Check EMAIL_URL and MAIL_FROM, then restart the site."
TEST_COMMAND_FAILED = "The test email could not be sent: {reason}. Check EMAIL_URL and MAIL_FROM."
