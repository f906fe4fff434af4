/** Servers on loopback that notifications are sent to. They end with the test. */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { stablePort } from "@revoada/harness";
import { onTestFinished } from "vitest";

const python = "/usr/bin/python3";
export const hasMailServer = spawnSync(python, ["-c", "import aiosmtpd"]).status === 0;

/** Prints its ports, then each mail. */
const mailProgram = `
import asyncio, email, email.policy, json, ssl, sys
from aiosmtpd.smtp import SMTP, AuthResult

certificate, key, password = sys.argv[1:]
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(certificate, key)

class Handler:
    async def handle_DATA(self, server, session, envelope):
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        print(json.dumps({"to": envelope.rcpt_tos, "subject": mail["subject"], "text": mail.get_content()}), flush=True)
        return "250 OK"

def check(server, session, envelope, mechanism, login):
    return AuthResult(success=login.password.decode() == password, handled=False)

async def listen(context, **options):
    session = lambda: SMTP(Handler(), hostname="localhost", authenticator=check, **options)
    server = await asyncio.get_running_loop().create_server(session, "127.0.0.1", 0, ssl=context)
    return server.sockets[0].getsockname()[1]

async def main():
    print(json.dumps({
        "starttls": await listen(None, tls_context=tls, require_starttls=True, auth_required=True),
        "tls": await listen(tls, auth_require_tls=False, auth_required=True),
        "plain": await listen(None, auth_require_tls=False),
    }), flush=True)
    await asyncio.sleep(900)

asyncio.run(main())
`;

/** aiosmtpd, with a certificate for 127.0.0.1. */
export async function mailServer(folder: string, password: string) {
  const certificate = join(folder, "mail.crt");
  const key = join(folder, "mail.key");
  const request = "req -x509 -newkey ed25519 -nodes -subj /CN=mail -addext subjectAltName=IP:127.0.0.1".split(" ");
  execFileSync("openssl", [...request, "-out", certificate, "-keyout", key], { stdio: "ignore" });
  const child = spawn(python, ["-c", mailProgram, certificate, key, password], { stdio: ["ignore", "pipe", "ignore"] });
  onTestFinished(() => void child.kill());
  const lines = createInterface(child.stdout);
  const ports = JSON.parse((await once(lines, "line"))[0]) as Record<"starttls" | "tls" | "plain", number>;
  const mails: { to: string[]; subject: string; text: string }[] = [];
  lines.on("line", (line) => mails.push(JSON.parse(line)));
  return { certificate, ports, mails };
}

export async function httpReceiver() {
  const port = await stablePort();
  const bodies: string[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      bodies.push(body);
      response.end("ok");
    });
  });
  const open = () => once(server.listen(port, "127.0.0.1"), "listening");
  const close = (): void => void server.close();
  onTestFinished(close);
  await open();
  return { url: `http://127.0.0.1:${port}`, bodies, open, close };
}
