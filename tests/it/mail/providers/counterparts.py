"""The servers that stand in for email providers, all on loopback: aiosmtpd, moto, and an OAuth token endpoint."""

import asyncio
import base64
import datetime
import email
import json
import logging
import ssl
import threading
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl

import boto3  # type: ignore[import-untyped]
import requests
from aiosmtpd.smtp import SMTP, AuthResult
from botocore.auth import SigV4Auth  # type: ignore[import-untyped]
from botocore.awsrequest import AWSRequest  # type: ignore[import-untyped]
from botocore.credentials import Credentials  # type: ignore[import-untyped]
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from moto.core import DEFAULT_ACCOUNT_ID
from moto.server import ThreadedMotoServer
from moto.ses.models import ses_backends

REGION = "eu-west-1"
PASSWORD = "the-password"
CLIENT_SECRET = "a secret & more="
OWN_CERTIFICATE = "SimpleNotificationService-own.pem"


class Counterparts:
    def __init__(self, directory: Path):
        self.key = rsa.generate_private_key(65537, 2048)
        self.certificate = self_signed(self.key)
        # By recipient: the user who logged in, the email, and the SES request.
        self.mails: dict[str, tuple[str, Message, dict]] = {}
        self.token_requests: list[dict[str, str]] = []
        self.valid_tokens: set[str] = set()
        self.sns_paths: list[str] = []
        # The reply to an email for `early…` waits for this.
        self.release = threading.Event()
        self.smtp_port = self.start_smtp(directory)
        logging.disable(logging.ERROR)
        moto = ThreadedMotoServer("127.0.0.1", 0, verbose=False)
        moto.start()
        self.moto_url = f"http://127.0.0.1:{moto.get_host_and_port()[1]}"
        front = ThreadingHTTPServer(("127.0.0.1", 0), lambda *request: Front(self, *request))
        threading.Thread(target=front.serve_forever, daemon=True).start()
        self.url = f"http://127.0.0.1:{front.server_port}"

    def aws(self, service: str):
        keys = {"aws_access_key_id": "AKID", "aws_secret_access_key": PASSWORD}
        return boto3.client(service, endpoint_url=self.moto_url, region_name=REGION, **keys)

    def verify_domain(self, domain: str):
        self.aws("sesv2").create_email_identity(EmailIdentity=domain)
        # moto has no request that completes a verification.
        ses_backends[DEFAULT_ACCOUNT_ID][REGION].email_identities[domain].verified_for_sending_status = True

    def start_smtp(self, directory: Path) -> int:
        pem, plain = serialization.Encoding.PEM, serialization.NoEncryption()
        (directory / "ca.pem").write_bytes(self.certificate)
        (directory / "key.pem").write_bytes(self.key.private_bytes(pem, serialization.PrivateFormat.PKCS8, plain))
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(directory / "ca.pem", directory / "key.pem")
        loop = asyncio.new_event_loop()

        def session():
            return LongLines(self, tls_context=tls, auth_required=True, authenticator=by_password, hostname="test")

        server = loop.run_until_complete(loop.create_server(session, "127.0.0.1", 0))
        threading.Thread(target=loop.run_forever, daemon=True).start()
        return server.sockets[0].getsockname()[1]

    async def handle_EHLO(self, server, session, envelope, hostname, responses):
        session.host_name = hostname
        return [responses[0], "250-PIPELINING", *responses[1:]]

    async def auth_XOAUTH2(self, server, arguments):
        response = base64.b64decode(arguments[1]) if arguments[1:] else await server.challenge_auth("")
        user, bearer, *end = response.decode().split("\x01")
        if end == ["", ""] and bearer.removeprefix("auth=Bearer ") in self.valid_tokens:
            return AuthResult(success=True, auth_data=user.removeprefix("user="))
        await server.challenge_auth('{"status":"401"}')
        return AuthResult(success=False, handled=False)

    async def handle_DATA(self, server, session, envelope):
        [recipient] = envelope.rcpt_tos
        self.mails[recipient] = (session.auth_data, email.message_from_bytes(envelope.content), {})
        if recipient.startswith("early"):
            await asyncio.to_thread(self.release.wait, 120)
        # Every email needs a new login.
        asyncio.get_running_loop().call_soon(server.transport.close)
        return "250 OK"


class LongLines(SMTP):
    """Microsoft's access tokens are longer than an ordinary line."""

    line_length_limit = 8192


def by_password(server, session, envelope, mechanism, login):
    return AuthResult(success=login.password.decode() == PASSWORD, handled=False, auth_data=login.login.decode())


def self_signed(key: rsa.RSAPrivateKey) -> bytes:
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "localhost")])
    now, day = datetime.datetime.now(datetime.UTC), datetime.timedelta(days=1)
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now - day, now + day)
    builder = builder.add_extension(x509.SubjectAlternativeName([x509.DNSName("localhost")]), False)
    return builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)


class Front(BaseHTTPRequestHandler):
    """Issues tokens, and checks what moto does not: the signatures of SES requests."""

    def __init__(self, state: Counterparts, *request):
        self.state = state
        super().__init__(*request)

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path == "/token":
            status, content = self.token(dict(parse_qsl(body.decode())))
        elif self.path.startswith("/v2/email/"):
            status, content = self.ses(body)
        else:
            status, content = self.sns()
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_POST = do_GET

    def log_message(self, *arguments):
        pass

    def token(self, form: dict[str, str]) -> tuple[int, bytes]:
        if form["client_secret"] != CLIENT_SECRET:
            return 401, b'{"error": "invalid_client"}'
        self.state.token_requests.append(form)
        number = len(self.state.token_requests)
        token = f"token-{number}" + ("x" * 2000 if form["client_id"] == "microsoft" else "")
        self.state.valid_tokens.add(token)
        lifetime = 0 if form["client_id"] == "expiring" else 3600
        return 200, json.dumps({"access_token": token, "expires_in": lifetime, "refresh_token": "rotated"}).encode()

    def ses(self, body: bytes) -> tuple[int, bytes]:
        fields = dict(field.split("=") for field in self.headers["Authorization"].split(" ", 1)[1].split(", "))
        signed = {name: self.headers[name] for name in fields["SignedHeaders"].split(";")}
        request = AWSRequest(self.command, self.state.url + self.path, signed, body)
        request.context["timestamp"] = self.headers["X-Amz-Date"]
        signer = SigV4Auth(Credentials("AKID", PASSWORD), "ses", REGION)
        expected = signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)
        if fields["Signature"] != expected or signed["x-amz-content-sha256"] != signer.payload(request):
            return 403, b'{"__type": "InvalidSignatureException", "message": "The signature does not match."}'
        headers = {name: self.headers[name] for name in ("Authorization", "Content-Type") if name in self.headers}
        response = requests.request(self.command, self.state.moto_url + self.path, headers=headers, data=body)
        if response.ok and body:
            sent = json.loads(body)
            mail = email.message_from_bytes(base64.b64decode(sent["Content"]["Raw"]["Data"]))
            self.state.mails[sent["Destination"]["ToAddresses"][0]] = ("AKID", mail, sent)
        return response.status_code, response.content

    def sns(self) -> tuple[int, bytes]:
        self.state.sns_paths.append(self.path)
        if self.path == f"/{OWN_CERTIFICATE}":
            return 200, self.state.certificate
        if self.path.startswith("/?Action=ConfirmSubscription"):
            return 200, b"<ConfirmSubscriptionResponse/>"
        # moto selects the service and the region by this header.
        scope = f"AWS4-HMAC-SHA256 Credential=AKID/20260101/{REGION}/sns/aws4_request"
        response = requests.get(self.state.moto_url + self.path, headers={"Authorization": scope})
        return response.status_code, response.content
