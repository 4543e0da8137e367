"""A listener that requires journeyd to log in before it relays requests to a mock broker.

The mock cluster has no SASL. This implements the broker's side of PLAIN and SCRAM (RFC 5802).
"""

import base64
import contextlib
import hashlib
import hmac
import socket
import socketserver
import struct
import threading

SASL_HANDSHAKE, API_VERSIONS, SASL_AUTHENTICATE = 17, 18, 36
AUTHENTICATION_FAILED = 58
USER, SALT, ITERATIONS = b"feed", b"salt", 4096


def plain(password):
    """Each mechanism receives the client's messages and yields (response, whether it is logged in)."""
    message = yield
    yield b"", message == b"\0" + USER + b"\0" + password


def scram(password, digest):
    first = (yield).removeprefix(b"n,,")
    user, nonce = first.split(b",")
    challenge = b"%sserver,s=%s,i=%d" % (nonce, base64.b64encode(SALT), ITERATIONS)
    final, proof = (yield challenge, None).split(b",p=")
    salted = hashlib.pbkdf2_hmac(digest, password, SALT, ITERATIONS)
    transcript = b",".join([first, challenge, final])
    key = hmac.digest(salted, b"Client Key", digest)
    signature = hmac.digest(hashlib.new(digest, key).digest(), transcript, digest)
    expected = bytes(one ^ other for one, other in zip(key, signature, strict=True))
    own = hmac.digest(hmac.digest(salted, b"Server Key", digest), transcript, digest)
    yield b"v=" + base64.b64encode(own), user == b"n=" + USER and base64.b64decode(proof) == expected


def receive(stream):
    size = stream.read(4)
    if len(size) < 4:
        raise ConnectionError
    return stream.read(int.from_bytes(size))


def send(stream, frame):
    stream.write(len(frame).to_bytes(4) + frame)
    stream.flush()


def relay(client, broker, password):
    mechanisms = {
        b"PLAIN": plain(password),
        b"SCRAM-SHA-256": scram(password, "sha256"),
        b"SCRAM-SHA-512": scram(password, "sha512"),
    }
    is_logged_in = False
    while True:
        request = receive(client)
        api, _, correlation, size = struct.unpack_from(">hhih", request)
        client_id, body = request[10 : 10 + size], request[10 + size :]
        if api == SASL_HANDSHAKE:
            login = mechanisms[body[2:]]
            next(login)
            send(client, struct.pack(">ihi", correlation, 0, 1) + body)
        elif api == SASL_AUTHENTICATE:
            response, is_logged_in = login.send(body[4:])
            error = AUTHENTICATION_FAILED if is_logged_in is False else 0
            send(client, struct.pack(">ihhi", correlation, error, -1, len(response)) + response)
        elif is_logged_in or api == API_VERSIONS or client_id != b"journeyd":
            send(broker, request)
            send(client, receive(broker))
        else:
            return


def listen(broker_port, password):
    """Returns the port of a new listener in front of the broker."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", broker_port)) as broker:
                relay(self.request.makefile("rwb"), broker.makefile("rwb"), password)

    server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.server_address[1]
