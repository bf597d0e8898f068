"""Serves a wine's page (`wine.py`) and the pages of a cellar. `helpers.py` loads the reader's cellar for them.

- Lists: `cellar.py`, `diary.py` and `value.py`.
- Adding bottles: `adding.py`, `photos.py` and `imports.py`.
- Changing them: `bottles.py`, `moving.py`, `notes.py` and `questions.py`.
- Sharing: `household.py`, `joining.py` and `json_link.py`.
"""
