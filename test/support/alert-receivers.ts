// Real receivers of alerts on loopback: Debian's webhook, aiosmtpd and ntfy.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Cleanup } from "./peer-process.ts";
import { serve } from "./s3-servers.ts";

export interface Receiver<Message> {
  /** As in `127.0.0.1:9000`. */
  readonly host: string;
  /** The messages that it has accepted so far. */
  readonly messages: () => Message[] | Promise<Message[]>;
}

export interface WebhookBody {
  readonly id: string;
  readonly timestamp: number;
  readonly title: string;
}

/** Accepts requests to `/hooks/ID` only with a valid signature. The rule is the one in docs/reference/alerts.md. */
export async function startWebhook(
  cleanup: Cleanup,
  id: string,
  secret: string,
): Promise<Receiver<WebhookBody>> {
  const directory = cleanup.temporaryDirectory();
  const [hooks, log] = [join(directory, "hooks.json"), join(directory, "log")];
  const signature = { source: "header", name: "X-Pi-Controller-Signature" };
  const hook = {
    id,
    "execute-command": "/bin/sh",
    "pass-arguments-to-command": [
      ...["-c", 'printf "%s\\n" "$1" >> "$0"', log].map((name) => ({ source: "string", name })),
      { source: "raw-request-body" },
    ],
    // Makes it answer only after the command has run.
    "include-command-output-in-response": true,
    "trigger-rule": { match: { type: "payload-hmac-sha256", secret, parameter: signature } },
    "trigger-rule-mismatch-http-response-code": 403,
  };
  writeFileSync(hooks, JSON.stringify([hook]));
  writeFileSync(log, "");
  const host = await serve(cleanup, (address) => [
    ...["webhook", "-hooks", hooks, "-ip", "127.0.0.1", "-port", address.split(":")[1] ?? ""],
  ]);
  return { host, messages: () => jsonLines(readFileSync(log, "utf8")) };
}

export interface Email {
  /** The name in EHLO. */
  readonly greeting: string;
  readonly subject: string;
  readonly text: string;
  readonly recipients: readonly string[];
  readonly headers: readonly string[];
}

/**
 * aiosmtpd's command line cannot require a login. Python's own parser decodes the messages. The server rejects `unknown@`,
 * defers `grey@` once, and refuses a text with the word "spam".
 */
const SMTP_SERVER = `
import email, email.policy, json, ssl, sys, threading
from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult
port, security, certificate, key, password, log = sys.argv[1:]
class Handler:
    seen = set()
    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("unknown@"): return "550 5.1.1 No such user"
        if address.startswith("grey@") and address not in self.seen:
            self.seen.add(address)
            return "451 4.7.1 Greylisted"
        envelope.rcpt_tos.append(address)
        return "250 OK"
    async def handle_DATA(self, server, session, envelope):
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        if "spam" in mail.get_content(): return "554 5.7.1 Looks like spam"
        fields = dict(greeting=session.host_name, subject=mail["subject"], text=mail.get_content(), recipients=envelope.rcpt_tos, headers=mail.keys())
        with open(log, "a") as file: print(json.dumps(fields), file=file)
        return "250 OK"
tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
tls.load_cert_chain(certificate, key)
modes = {
    "starttls": dict(tls_context=tls, require_starttls=True),
    "tls": dict(ssl_context=tls, auth_require_tls=False),
    "none": dict(auth_require_tls=False),
}
check = lambda server, session, envelope, mechanism, login: AuthResult(success=login.password == password.encode(), handled=False)
Controller(Handler(), hostname="127.0.0.1", port=int(port), server_hostname="mail.test", ready_timeout=60,
           authenticator=check, auth_required=True, **modes[security]).start()
threading.Event().wait()
`;

export async function startSmtp(
  cleanup: Cleanup,
  options: Readonly<
    Record<"certificate" | "key" | "password", string> & { security: "starttls" | "tls" | "none" }
  >,
): Promise<Receiver<Email>> {
  const { certificate, key, password, security } = options;
  const log = join(cleanup.temporaryDirectory(), "log");
  writeFileSync(log, "");
  const host = await serve(cleanup, (address) => [
    // Debian's Python, whichever comes first on the PATH.
    ...[
      "/usr/bin/python3",
      "-c",
      SMTP_SERVER,
      address.split(":")[1] ?? "",
      security,
      certificate,
      key,
      password,
      log,
    ],
  ]);
  return { host, messages: () => jsonLines(readFileSync(log, "utf8")) };
}

export interface NtfyMessage {
  readonly title: string;
  readonly message: string;
  readonly priority: number;
}

/** Anyone can read its topics, but publishing takes the token if there is one. */
export async function startNtfy(
  cleanup: Cleanup,
  topic: string,
  token?: string,
): Promise<Receiver<NtfyMessage>> {
  const directory = cleanup.temporaryDirectory();
  const config = join(directory, "server.yml");
  writeFileSync(config, "");
  const host = await serve(
    cleanup,
    (address) => ["ntfy", "serve", "--config", config, "--listen-http", address],
    {
      // Polling would use up the 60 requests that it allows a visitor.
      NTFY_VISITOR_REQUEST_LIMIT_EXEMPT_HOSTS: "127.0.0.1",
      ...(token !== undefined && {
        NTFY_AUTH_FILE: join(directory, "users.db"),
        NTFY_AUTH_DEFAULT_ACCESS: "read-only",
        // A well-formed bcrypt hash that matches no password.
        NTFY_AUTH_USERS: `pis:$2a$10$${"a".repeat(53)}:admin`,
        NTFY_AUTH_TOKENS: `pis:${token}`,
      }),
    },
  );
  const poll = async () => (await fetch(`http://${host}/${topic}/json?poll=1`)).text();
  return { host, messages: async () => jsonLines(await poll()) };
}

/** Ignores a last line that is still being written. */
function jsonLines<T>(text: string): T[] {
  const lines = text.split("\n").slice(0, -1);
  return lines.map((line) => JSON.parse(line) as T);
}
