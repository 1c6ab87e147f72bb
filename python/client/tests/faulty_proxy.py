"""A proxy in front of Ingest that records requests and injects faults."""

import http.client
import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit


class FaultyProxy(ThreadingHTTPServer):
    """Each request takes the next of `faults`, or else `default`. A fault is a function of the Request."""

    def __init__(self, upstream):
        super().__init__(("127.0.0.1", 0), Request)
        self.upstream = urlsplit(upstream).netloc
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.faults, self.default, self.requests = [], forward, []
        self.max_body_bytes = float("inf")

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *exception):
        self.shutdown()
        self.server_close()

    @property
    def batches(self):
        return [json.loads(request.body) for request in self.requests]


class Request(BaseHTTPRequestHandler):
    def do_POST(self):
        length = int(self.headers.get("Content-Length", 0))
        if length > self.server.max_body_bytes:
            # Like Ingest, close the connection without reading the body.
            return self.reply(413)
        self.body = self.rfile.read(length)
        self.server.requests.append(self)
        (self.server.faults.pop(0) if self.server.faults else self.server.default)(self)

    do_GET = do_POST

    def call_ingest(self, body=None):
        headers = {name: value for name, value in self.headers.items() if name != "Content-Length"}
        connection = http.client.HTTPConnection(self.server.upstream, timeout=120)
        try:
            connection.request(self.command, self.path, body or self.body or None, headers)
            response = connection.getresponse()
            return response.status, json.load(response)
        finally:
            connection.close()

    def reply(self, status, body="<html>Not Ingest</html>", headers=None):
        content = (body if isinstance(body, str) else json.dumps(body)).encode()
        self.send_response(status)
        for name, value in {"Content-Length": len(content), **(headers or {})}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, *arguments):
        pass


def forward(request):
    request.reply(*request.call_ingest())


def lose_response(request):
    request.call_ingest()


def respond(status, headers=None):
    return lambda request: request.reply(status, headers=headers)


def edit_response(**fields):
    def fault(request):
        status, body = request.call_ingest()
        request.reply(status, {**body, **fields})

    return fault


def hold_until(event):
    def fault(request):
        event.wait(120)
        forward(request)

    return fault
