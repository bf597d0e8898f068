"""Reads statements from an SQL file beside a module."""

from pathlib import Path


def read_statements(module_file: str, name: str) -> list[str]:
    """Returns the statements of a file without its comment lines. A semicolon at the end of a line ends each."""
    lines = Path(module_file).with_name(name).read_text(encoding="utf-8").splitlines()
    sql = "".join(f"{line}\n" for line in lines if not line.lstrip().startswith("--"))
    return [statement.strip() for statement in sql.split(";\n") if statement.strip()]
