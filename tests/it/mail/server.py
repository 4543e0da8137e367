"""A real mail server for tests: aiosmtpd on a free port.

Arguments: a file that gets each mail as a line of JSON, and, for STARTTLS, a certificate and its key.
Accepts any login after STARTTLS. Prints the port. `busy…` is refused with 452 once, `gone…` with 550 always.
"""
import asyncio
import email
import email.policy
import json
import ssl
import sys

from aiosmtpd.smtp import SMTP, AuthResult


class Handler:
    def __init__(self, path):
        self.path = path
        self.refused = set()

    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("gone"):
            return "550 5.1.1 no such user"
        if address.startswith("busy") and address not in self.refused:
            self.refused.add(address)
            return "452 4.2.2 come back later"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        parsed = email.message_from_bytes(envelope.content, policy=email.policy.default)
        parts = [part for part in parsed.walk() if not part.is_multipart()]
        mail = {
            "headers": {name: str(value) for name, value in parsed.items()},
            "parts": {part.get_content_type(): part.get_content() for part in parts},
            "return_path": envelope.mail_from,
            "recipient": envelope.rcpt_tos[0],
            "content": envelope.content.decode("utf-8"),
            "is_encrypted": session.ssl is not None,
        }
        self.record(mail)
        return "250 OK"

    def record(self, mail):
        with open(self.path, "a") as file:
            file.write(json.dumps(mail) + "\n")


async def main(path, *certificate):
    context = None
    if certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*certificate)
    handler = Handler(path)

    def session():
        return SMTP(
            handler,
            enable_SMTPUTF8=True,
            tls_context=context,
            require_starttls=bool(certificate),
            authenticator=lambda *_: AuthResult(success=True),
        )

    server = await asyncio.get_running_loop().create_server(session, "127.0.0.1", 0)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


asyncio.run(main(*sys.argv[1:]))
