# mail-server.py FOLDER PLAIN STARTTLS TLS: Debian's aiosmtpd on three ports of 127.0.0.1, with the certificate in
# FOLDER. It prints each mail as JSON, as Python's parser reads it.
import email, email.policy, json, ssl, sys
from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

class Printer:
    async def handle_DATA(self, server, session, envelope):
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        text = '\n'.join(mail.get_content().splitlines())
        seen = dict(to=envelope.rcpt_tos, subject=mail['subject'], bcc=mail['bcc'], type=mail.get_content_type(), text=text)
        print(json.dumps(seen), flush=True)
        return '250 OK'

def authenticate(server, session, envelope, mechanism, data):
    return AuthResult(success=(data.login, data.password) == (b'me', b'p@ss'), handled=False)

folder, *ports = sys.argv[1:]
tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
tls.load_cert_chain(f'{folder}/tls.crt', f'{folder}/tls.key')
common = dict(hostname='127.0.0.1', server_hostname='mail.test', ready_timeout=60, authenticator=authenticate)
modes = [
    dict(auth_require_tls=False),
    dict(tls_context=tls, auth_required=True),
    dict(ssl_context=tls, auth_require_tls=False),
]
for port, mode in zip(ports, modes):
    Controller(Printer(), port=int(port), **common, **mode).start()
print('"listening"', flush=True)
sys.stdin.read()
