"""An HTTP service and an OpenID provider, as threads of the test."""

import base64
import contextlib
import hashlib
import http.server
import json
import secrets
import socketserver
import ssl
import threading
import time
import urllib.parse

import jwt
from cryptography.hazmat.primitives.asymmetric import rsa

EVERYTHING = "configure:*/* write:*/*/* read:*/*/*"


@contextlib.contextmanager
def scripted_server(response):
    """Yields the port of a server that sends these bytes in response to anything."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            with contextlib.suppress(OSError):
                while self.request.recv(65536):
                    self.request.sendall(response)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield server.server_address[1]
        server.shutdown()


class Server:
    """Answers each request with the method that its path names. That gets the fields, and returns a text, a JSON
    object, or a status with headers."""

    def __init__(self, cluster, authority=None):
        self.requests = []  # the path and the fields of each
        self.is_awake = threading.Event()  # while it is clear, requests get no answer
        self.is_awake.set()
        listener = http.server.ThreadingHTTPServer(("127.0.0.1", 0), self.handler_class())
        listener.socket.listen(256)
        listener.handle_error = lambda *_: None
        if authority:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*authority.certify("localhost"))
            listener.socket = context.wrap_socket(listener.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"{'https' if authority else 'http'}://localhost:{listener.server_port}"
        threading.Thread(target=listener.serve_forever, args=(0.02,), daemon=True).start()
        for ending in (listener.server_close, listener.shutdown, self.is_awake.set):
            cluster.cleanup.callback(ending)

    def handler_class(server):
        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

            def do_GET(self):
                url = urllib.parse.urlsplit(self.path)
                form = self.rfile.read(int(self.headers.get("content-length", 0))).decode()
                fields = dict(urllib.parse.parse_qsl(form or url.query, keep_blank_values=True))
                name = url.path.rsplit("/", 1)[1].replace("-", "_")
                server.requests.append((name, fields))
                server.is_awake.wait()
                answer = getattr(server, name)(fields)
                status, headers = answer if isinstance(answer, tuple) else (200, {})
                body = (answer if isinstance(answer, str) else json.dumps(answer)).encode()
                self.send_response(status)
                for header in {"content-length": len(body), **headers}.items():
                    self.send_header(*header)
                self.end_headers()
                self.wfile.write(body)

            do_POST = do_GET

            def log_message(self, *_):
                pass

        return Handler

    def count(self, name):
        return sum(one == name for one, _ in self.requests)


class Service(Server):
    """Accepts every user with PASSWORD, and allows all names but those that begin with "secret"."""

    PASSWORD = "canary &=+"

    def __init__(self, cluster, authority=None):
        super().__init__(cluster, authority)
        self.tags = {}  # by user
        paths = (f"auth_http.{kind}_path = {self.url}/{kind}\n" for kind in ("user", "vhost", "resource", "topic"))
        self.settings = "auth_http.http_method = post\n" + "".join(paths)

    def user(self, fields):
        if fields["username"] == "moved":
            return 302, {"location": f"{self.url}/vhost?vhost=x"}
        return f"allow {self.tags.get(fields['username'], '')}" if fields.get("password") == self.PASSWORD else "deny"

    @staticmethod
    def verdict(name):
        return "deny" if name.startswith("secret") else "allow"

    def vhost(self, fields):
        return self.verdict(fields["vhost"])

    def resource(self, fields):
        return self.verdict(fields["name"])

    def topic(self, fields):
        return self.verdict(fields["routing_key"])


class Provider(Server):
    """Signs tokens for the resource server "mq". A browser signs on as "ann", without a form."""

    CLIENT_SECRET = "canary-of-the-console"

    def __init__(self, cluster, authority=None):
        super().__init__(cluster, authority)
        self.signing_keys = {}
        self.add_key("first")
        self.browser_token_s = 600
        self.grants = {}  # the challenge of each code; refresh tokens have none
        self.settings = f"auth_oauth2.resource_server_id = mq\nauth_oauth2.issuer = {self.url}\n"
        self.settings += f"auth_oauth2.https.cacertfile = {authority.certificate}\n" if authority else ""

    def add_key(self, name):
        self.signing_keys[name] = rsa.generate_private_key(65537, 2048)

    def sign(self, scopes=EVERYTHING, seconds=600, key="first", **claims):
        scope = " ".join(f"mq.{one}" for one in scopes.split())
        claims = {"iss": self.url, "aud": "mq", "sub": "app", "exp": time.time() + seconds, "scope": scope, **claims}
        return jwt.encode(claims, self.signing_keys[key], "RS256", {"kid": key})

    def openid_configuration(self, _):
        endpoints = {f"{name}_endpoint": f"{self.url}/{name}" for name in ("authorization", "token", "end_session")}
        return {"issuer": self.url, "jwks_uri": f"{self.url}/keys", **endpoints}

    def keys(self, _):
        public = {name: jwt.algorithms.RSAAlgorithm.to_jwk(key.public_key()) for name, key in self.signing_keys.items()}
        return {"keys": [{"kid": name, **json.loads(key)} for name, key in public.items()]}

    def authorization(self, fields):
        code = secrets.token_hex()
        self.grants[code] = fields["code_challenge"]
        return 302, {"location": f"{fields['redirect_uri']}?code={code}&state={fields['state']}"}

    def token(self, fields):
        digest = hashlib.sha256(fields.get("code_verifier", "").encode()).digest()
        proof = base64.urlsafe_b64encode(digest).decode().rstrip("=") if "code" in fields else None
        granted = self.grants.pop(fields.get("code") or fields["refresh_token"], "unknown")
        if granted != proof or fields.get("client_secret") != self.CLIENT_SECRET:
            return 400, {}
        refresh_token = secrets.token_hex()
        self.grants[refresh_token] = None
        access_token = self.sign(f"tag:administrator {EVERYTHING}", self.browser_token_s, sub="ann")
        return {"access_token": access_token, "expires_in": self.browser_token_s, "refresh_token": refresh_token}

    def end_session(self, fields):
        return 302, {"location": fields["post_logout_redirect_uri"]}
