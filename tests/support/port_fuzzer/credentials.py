"""Credentials for each backend, with all their components as fields."""

import base64
import functools

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding

from tests.support.port_fuzzer.target import ACCOUNTS, VHOST

ANONYMOUS = "anonymous"
BACKENDS = [*ACCOUNTS, "oauth2"]
YEAR_2100 = 4_102_444_800


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=")


def choose_backend(draft):
    return ANONYMOUS if draft.chance(0.3) else draft.random.choice(BACKENDS)


@functools.lru_cache(maxsize=16)
def signature(key, content):
    return key.sign(content, padding.PKCS1v15(), hashes.SHA256())


def scopes(draft):
    tag = draft.text("scope tag", "administrator")
    vhost, resource = draft.text("scope vhost", "*"), draft.text("scope resource", "*")
    more = draft.repeated("scopes", b" mq.read:{team}/{sub}*")
    return b"mq.tag:%b mq.configure:%b/%b mq.write:*/*/* mq.read:*/*/*%b" % (tag, vhost, resource, more)


def signed_token(draft, provider):
    """Returns a JWT whose signature is valid even if its header or its claims are mutated."""
    header = {"alg": "RS256", "typ": "JWT", "kid": "first"}
    claims = {"iss": provider.url, "aud": ["mq"], "sub": "app", "exp": YEAR_2100, "scope": scopes, "team": VHOST}
    if draft.chance(0.3):
        claims |= {"nbf": 1, "user_name": "app", "client_id": "app", "roles": ["mq.tag:monitoring"]}
    parts = (("JWT header", header), ("JWT claims", claims))
    content = b".".join(draft.text(f"{name} text", draft.json(name, value), base64url) for name, value in parts)
    return content + b"." + draft.text("JWT signature", signature(provider.signing_keys["first"], content), base64url)


def user_and_password(draft, target, backend):
    if backend == "oauth2":
        return draft.text("user name", "app"), signed_token(draft, target.provider)
    user, password = ACCOUNTS[backend]
    return draft.text("user name", user), draft.text("password", password)


def management_headers(draft, target, backend):
    """Returns the headers that authenticate a request to the management API or to the metrics port."""
    if backend == ANONYMOUS:
        return {}
    if backend == "oauth2" and draft.chance(0.7):
        return {"Authorization": b"Bearer " + signed_token(draft, target.provider)}
    if backend in target.cookies and draft.chance(0.25):
        name, value = target.cookies[backend]
        cookie = b"%b=%b" % (draft.text("cookie name", name), draft.text("cookie value", value))
        return {
            "Cookie": draft.repeated("cookies", b"a=b; ") + cookie,
            "X-Warren-Login": draft.text("X-Warren-Login", "1"),
        }
    encoded = draft.text("Basic credentials", b":".join(user_and_password(draft, target, backend)), base64.b64encode)
    return {"Authorization": draft.text("Authorization scheme", "Basic") + b" " + encoded}
