"""Signs people up and in, with django-allauth. Begin with `urls.py`.

1. `views.py`, `forms.py` and `adapter.py` adapt allauth's pages, and `services.py` changes accounts.
2. `emails.py` sends their emails from the queue, within the limits of `mailboxes.py`.
3. `link_views.py` serves the links in these emails.
4. `sessions.py` keeps people signed in, and `second_factor.py` guards the operators' pages.

`personal_data/` exports and erases what we know of a person.
"""
