"""Reads the forms of a page, and sends them as a browser would."""

from dataclasses import dataclass, field, replace
from html.parser import HTMLParser
from urllib.parse import urldefrag, urljoin

from django.core.files.uploadedfile import SimpleUploadedFile
from django.test import Client


@dataclass
class Control:
    name: str
    type: str
    values: list[str]  # what a browser sends unless the person changes it
    choices: list[str] = field(default_factory=list)


@dataclass
class PageForm:
    """A form with one of its buttons."""

    page: str
    action: str
    method: str
    button: str
    controls: list[Control]

    @property
    def values(self) -> dict[str, list[str]]:
        values = {}
        for control in self.controls:
            if control.values:
                values.setdefault(control.name, []).extend(control.values)
        return values

    def with_value(self, name: str, value: str) -> "PageForm":
        controls = [replace(each, values=[value]) if each.name == name else each for each in self.controls]
        return replace(self, controls=controls)

    def send(self, client: Client, *, follow=False, **typed):
        """Sends the value of a field for files as a file's content."""
        uploads = [each for each in self.controls if each.type == "file" and each.values]
        typed |= {each.name: SimpleUploadedFile("wines.csv", each.values[0]) for each in uploads}
        send = client.post if self.method == "post" else client.get
        return send(
            self.action, self.values | typed, follow=follow, headers={"Referer": f"http://testserver{self.page}"}
        )


class FormReader(HTMLParser):
    def __init__(self) -> None:
        super().__init__()
        self.forms: dict[str, dict] = {}  # their attributes, by ID
        self.controls: list[tuple[str, Control]] = []  # each with its form's ID
        self.buttons: list[tuple[str, dict]] = []
        self.links: list[str] = []
        self._form = ""
        self._open = ""

    def handle_starttag(self, tag, attrs):
        attributes = {name: value or "" for name, value in attrs}
        owner = attributes.get("form", self._form)
        if tag == "a" and "href" in attributes:
            self.links.append(attributes["href"])
        elif tag == "form":
            self._form = attributes.get("id") or str(len(self.forms))
            self.forms[self._form] = attributes
        elif "disabled" in attributes:
            return
        elif tag == "option" and self._open == "select":
            self._add_option(attributes)
        elif tag == "button" and attributes.get("type", "submit") == "submit":
            self.buttons.append((owner, attributes | {"text": ""}))
            self._open = tag
        elif tag == "input" and attributes.get("type") == "submit":
            self.buttons.append((owner, attributes | {"text": attributes.get("value", "")}))
        elif tag in {"input", "select", "textarea"} and "name" in attributes:
            self.controls.append((owner, _make_control(tag, attributes)))
            self._open = tag

    def handle_endtag(self, tag):
        if tag == "form":
            self._form = ""
        if tag == self._open:
            self._open = ""

    def handle_data(self, data):
        if self._open == "textarea":
            self.controls[-1][1].values = [data.removeprefix("\n")]
        elif self._open == "button":
            self.buttons[-1][1]["text"] += data

    def _add_option(self, attributes):
        _, select = self.controls[-1]
        value = attributes.get("value", "")
        if select.type == "select" and ("selected" in attributes or not select.choices):
            select.values = [value]
        elif "selected" in attributes:
            select.values.append(value)
        select.choices.append(value)


def _make_control(tag: str, attributes: dict[str, str]) -> Control:
    name, kind = attributes["name"], attributes.get("type", "text") if tag == "input" else tag
    if kind == "select":
        return Control(name, "selection" if "multiple" in attributes else kind, [])
    if kind in {"checkbox", "radio"}:
        value = attributes.get("value", "on")
        return Control(name, kind, [value] if "checked" in attributes else [], [value])
    return Control(name, kind, [] if kind == "file" else [attributes.get("value", "")])


def read_forms_and_links(response) -> tuple[list[PageForm], list[str]]:
    """Returns a form for each button of the page, and the addresses of its links."""
    page = response.wsgi_request.get_full_path()
    reader = FormReader()
    reader.feed(response.text)
    forms = []
    for owner, button in reader.buttons:
        attributes = reader.forms.get(owner)
        if attributes is None:
            continue
        controls = [control for form, control in reader.controls if form == owner]
        if "name" in button:
            controls.append(Control(button["name"], "submit", [button.get("value", "")]))
        action = urljoin(page, button.get("formaction") or attributes.get("action", ""))
        method = button.get("formmethod") or attributes.get("method", "get")
        forms.append(PageForm(page, urldefrag(action).url, method.lower(), " ".join(button["text"].split()), controls))
    return forms, [urldefrag(urljoin(page, link)).url for link in reader.links]


def make_browser(user=None) -> Client:
    """Returns a client that asks for pages as a browser does, and needs their CSRF tokens."""
    client = Client(enforce_csrf_checks=True, headers={"Accept": "text/html"})
    if user:
        client.force_login(user)
    return client


def find_form(response, button: str, *, action: str = "") -> PageForm:
    """Returns the first form whose button begins with this text, and whose action contains `action`."""
    forms, _ = read_forms_and_links(response)
    return next(form for form in forms if form.button.startswith(button) and action in form.action)


def open_form(client: Client, address: str, button: str, *, action: str = "") -> PageForm:
    return find_form(client.get(address, follow=True), button, action=action)
