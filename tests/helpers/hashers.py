from django.contrib.auth.hashers import PBKDF2PasswordHasher


class FastHasher(PBKDF2PasswordHasher):
    """Makes hashing fast: the real hasher takes a third of a second per password. A real server can verify these hashes
    too.
    """

    iterations = 1
