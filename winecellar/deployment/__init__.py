"""Sets up, runs and examines an installation. Begin with a command in `management/commands/`.

- Setting up: `database_setup.py` checks the database, and `grants.py` creates the roles of `database_roles.py`.
- Running: `serve.py` supervises all programs, among them `web_server.py`.
- Caring for it: `backups/`, `disk/` and `doctor/`.
"""
