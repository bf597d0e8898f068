"""Signs requests and a key directory as Web Bot Auth asks (RFC 9421, with Ed25519). Pure.

Signature-Agent is a string, as in the drafts that Cloudflare verifies and Shopify refers to. Later drafts made it a
dictionary, which Cloudflare refuses.
"""

from __future__ import annotations

import base64
import hashlib
import json
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from http_message_signatures import HTTPMessageSigner, algorithms

DIRECTORY_TYPE = "application/http-message-signatures-directory+json"


@dataclass
class _SignedRequest:
    url: str
    headers: dict[str, str] = field(default_factory=dict)
    method: str = "GET"


@dataclass
class _SignedResponse:
    request: _SignedRequest
    headers: dict[str, str] = field(default_factory=dict)
    status_code: int = 200


def sign_request(
    key: Ed25519PrivateKey, *, origin: str, agent: str, created: datetime, expires: datetime, nonce: str
) -> dict[str, str]:
    """Returns the headers for a request to `origin`. `agent` is the origin of the site that has the key directory."""
    request = _SignedRequest(origin, {"Signature-Agent": f'"{agent}"'})
    components = ("@authority", "signature-agent")
    _sign(key, request, components, label="sig1", tag="web-bot-auth", created=created, expires=expires, nonce=nonce)
    return request.headers


def write_directory(key: Ed25519PrivateKey) -> bytes:
    return _to_json(
        {"keys": [{"kty": "OKP", "crv": "Ed25519", "kid": thumbprint(key), "x": _public(key), "use": "sig"}]}
    )


def sign_directory(
    key: Ed25519PrivateKey, directory: bytes, *, origin: str, created: datetime, expires: datetime
) -> dict[str, str]:
    """Returns the headers that prove that the site at `origin` has the directory's private key."""
    response = _SignedResponse(_SignedRequest(origin))
    components = ('"@authority";req', "content-digest")
    tag = "http-message-signatures-directory"
    _sign(key, response, components, label="binding", tag=tag, created=created, expires=expires, body=directory)
    return response.headers


def thumbprint(key: Ed25519PrivateKey) -> str:
    """Returns the key's ID (RFC 7638)."""
    return _to_base64(hashlib.sha256(_to_json({"crv": "Ed25519", "kty": "OKP", "x": _public(key)})).digest())


def _sign(
    key: Ed25519PrivateKey, message: _SignedRequest | _SignedResponse, components: tuple[str, ...], **options: Any
) -> None:
    signer = HTTPMessageSigner(signature_algorithm=algorithms.ED25519)
    prepared = signer.prepare(message, key_id=thumbprint(key), covered_component_ids=components, **options)
    signer.apply(message, prepared, key.sign(prepared.signature_base))


def _public(key: Ed25519PrivateKey) -> str:
    return _to_base64(key.public_key().public_bytes_raw())


def _to_json(value: object) -> bytes:
    return json.dumps(value, separators=(",", ":")).encode()


def _to_base64(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()
