"""Names the demo's accounts whose passwords are published, for the demo's data and for `doctor`."""

COLLECTOR_EMAIL = "demo@winecellar.example"
OPERATOR_EMAIL = "operator@winecellar.example"
PASSWORDS = {
    COLLECTOR_EMAIL: "a-cellar-by-the-sea",
    OPERATOR_EMAIL: "keys-to-the-cellar",
}
