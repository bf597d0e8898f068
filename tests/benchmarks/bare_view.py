"""The baseline for the feed with single prices: a Django view that does one INSERT and commits.

It does not parse the body and has no authentication and no idempotency keys.
"""

from django.db import connection
from django.http import HttpRequest, HttpResponse

TABLE = "CREATE TABLE IF NOT EXISTS bench_bare (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, body jsonb)"
ANSWER = b'{"accepted": 1}'


def insert(body: bytes) -> None:
    with connection.cursor() as cursor:  # autocommit: the statement is the transaction
        cursor.execute("INSERT INTO bench_bare (body) VALUES (%s)", [body.decode()])


def take(request: HttpRequest) -> HttpResponse:
    insert(request.body)
    return HttpResponse(ANSWER, status=202, content_type="application/json", headers={"Content-Length": len(ANSWER)})
