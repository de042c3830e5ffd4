"""Requests to the HTTP API with urllib and http.client, as scripts send them."""

import base64
import http.client
import json
import urllib.error
import urllib.request

BASIC = "Basic " + base64.b64encode(b"guest:guest").decode()


class HttpClient:
    def __init__(self, broker):
        self.host, self.port = broker.address, broker.http_port

    def call(self, method, path, body=None, user="guest:guest", headers=None):
        """Returns the status, the JSON of the response and its headers."""
        url = f"http://{self.host}:{self.port}/api{path}"
        request = urllib.request.Request(url, method=method, headers=headers or {})
        if user:
            request.add_header("Authorization", "Basic " + base64.b64encode(user.encode()).decode())
        data = None if body is None else json.dumps(body).encode()
        try:
            with urllib.request.urlopen(request, data, timeout=10) as response:
                text = response.read()
                return response.status, json.loads(text) if text else None, response.headers
        except urllib.error.HTTPError as error:
            text = error.read()
            return error.code, json.loads(text) if text else None, error.headers

    def status(self, *request, **options):
        return self.call(*request, **options)[0]

    def get(self, path, **options):
        code, value, _ = self.call("GET", path, **options)
        assert code == 200, f"GET {path}: {value}"
        return value

    def send(self, method, path, body=b"", headers=None):
        """Sends any bytes as body. Returns the status, the body and the headers, without following redirects."""
        connection = http.client.HTTPConnection(self.host, self.port, timeout=10)
        connection.request(method, path, body, {"Authorization": BASIC, **(headers or {})})
        response = connection.getresponse()
        found = response.status, response.read(), response.headers
        connection.close()
        return found
