"""Lists this package's names of earlier releases, in the tables that jobs/lib/released_names.py describes."""

MOVED = {
    "alerts.channels.apprise_services": "alerts.deliver.channels.apprise_services",
    "alerts.channels.vendors": "alerts.deliver.channels.apprise_services",
    "alerts.email.bounce_webhooks": "alerts.deliver.email.bounce_webhooks",
    "alerts.email.eligibility": "alerts.eligibility",
    "alerts.forms": "alerts.views.forms",
    "alerts.rules": "alerts.decide.rules",
    "alerts.searches.coverage": "alerts.cover.searches",
    "alerts.searches.saved_search": "alerts.saved_search",
}
PACKAGES = {"alerts.channels", "alerts.email", "alerts.searches"}
RENAMED = {
    "alerts.forms.WatchForm": "alerts.views.forms.AlertForm",
    "alerts.rules.Kind": "alerts.decide.rules.AlertKind",
}
