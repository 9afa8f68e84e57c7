import { once } from "node:events";
import { connect, isIP, type Socket } from "node:net";
import { hostname } from "node:os";
import { Readable } from "node:stream";
import { connect as connectTls } from "node:tls";
import { abortable, type Clock, trustedAuthorities, unlessLate } from "@pi-controller/runtime";
import MailComposer from "nodemailer/lib/mail-composer";
import SMTPConnection, { type SentMessageInfo, type SMTPError } from "nodemailer/lib/smtp-connection";
import type { DestinationOf } from "../channels/destination.ts";
import { type Message, textWithLink, withoutEncodedWords } from "../queue/message.ts";
import { DeliveryError, type FailureKind, type Receipt } from "../queue/transport.ts";

const MAX_RESPONSE_BYTES = 64 * 1024;
const GREETING_TIMEOUT_MS = 15_000;
const QUIT_TIMEOUT_MS = 2_000;

const STAGES: Readonly<Record<string, string>> = {
  EAUTH: "the server rejected the user name or password; many providers require an app password",
  ETLS: "the connection could not be encrypted with STARTTLS",
  EENVELOPE: "the server rejected the sender or the recipients",
  EMESSAGE: "the server rejected the message",
  ETIMEDOUT: "the server did not respond; check the port, and whether it expects TLS instead of STARTTLS",
};

export interface EmailOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Called when the server starts to take the content, after which it may need much longer to answer. */
  readonly onContent: () => void;
}

/** @throws DeliveryError with the server's reason; Node's network errors */
export async function sendEmail(
  destination: DestinationOf<"email">,
  message: Message,
  { clock, onContent, signal }: EmailOptions,
): Promise<Receipt> {
  const { host, port, security } = destination;
  const content = await new MailComposer(mailOf(destination, message)).compile().build();
  const tls = { ca: await trustedAuthorities(), host, ...(isIP(host) === 0 ? { servername: host } : {}) };
  // Our own socket can be cancelled, finds .local names, and keeps the error codes that nodemailer replaces.
  const socket = security === "tls" ? connectTls({ ...tls, port }) : connect({ host, port });
  // Errors reach `once` or nodemailer, except for those after the end.
  socket.on("error", () => {});
  try {
    await once(socket, security === "tls" ? "secureConnect" : "connect", { signal });
    const connection = new SMTPConnection({ ...optionsOf(destination, socket), tls });
    const stream = Readable.from([content], { objectMode: false }).once("resume", onContent);
    try {
      const { rejectedErrors = [] } = await abortable(
        transact(connection, destination, stream).catch(explain),
        signal,
      );
      return rejectedErrors.map(missedRecipient);
    } finally {
      if (!signal.aborted) await quit(connection, clock);
      connection.close();
    }
  } finally {
    socket.destroy();
  }
}

function optionsOf({ from, host, port, security }: DestinationOf<"email">, socket: Socket) {
  return {
    host,
    port,
    // A Pi rarely has a full name. nodemailer would then greet as [127.0.0.1], which Google's relay refuses.
    name: /\.(?!local$)[a-z]+$/i.test(hostname()) ? hostname() : from.slice(from.lastIndexOf("@") + 1),
    connection: socket,
    secure: security === "tls",
    secured: security === "tls",
    requireTLS: security === "starttls",
    ignoreTLS: security === "none",
    greetingTimeout: GREETING_TIMEOUT_MS,
    maxResponseSize: MAX_RESPONSE_BYTES,
  };
}

/** Greets, logs in and sends one message. */
function transact(
  connection: SMTPConnection,
  { from, smtpPassword: pass, smtpUser: user, to }: DestinationOf<"email">,
  content: Readable,
): Promise<SentMessageInfo> {
  return new Promise((resolve, reject) => {
    const send = () =>
      connection.send({ from, to }, content, (error, info) => (error ? reject(error) : resolve(info)));
    connection.on("error", reject);
    connection.connect((error) => {
      if (error) reject(error);
      else if (user === undefined || !connection.allowsAuth) send();
      else connection.login({ user, pass }, (refusal) => (refusal ? reject(refusal) : send()));
    });
  });
}

/** Never rejects, since the fate of the message is known by now. */
async function quit(connection: SMTPConnection, clock: Clock): Promise<void> {
  if (connection.destroyed) return;
  const ended = new Promise<void>((resolve) => connection.once("end", resolve));
  connection.quit();
  await unlessLate(clock, QUIT_TIMEOUT_MS, ended, async () => undefined);
}

function mailOf({ from, to }: DestinationOf<"email">, { id, link, sender, text, title }: Message) {
  return {
    from: { name: "Pi-Controller", address: from },
    to: to.map((address) => ({ name: "", address })),
    subject: withoutEncodedWords(title),
    text: `${textWithLink(text, link)}\n\n-- \nSent by Pi-Controller on ${sender}\n`,
    messageId: `<${id}@pi-controller.invalid>`,
    // Keeps out-of-office replies away (RFC 3834).
    headers: { "Auto-Submitted": "auto-generated" },
  };
}

/** Only a 5xx reply is final (RFC 5321, section 4.2.1). */
function isFinal({ responseCode = 0 }: SMTPError): boolean {
  return responseCode >= 500;
}

function missedRecipient(error: SMTPError): Receipt[number] {
  const { recipient: address = "", response = "" } = error;
  const isDeferred = !isFinal(error);
  const problem = `the server ${isDeferred ? "deferred" : "rejected"} the recipient ${address} (${response})`;
  return { address, isDeferred, problem };
}

function explain(error: SMTPError): never {
  const { code = "", rejectedErrors = [] } = error;
  if (rejectedErrors.length > 0) {
    throw new DeliveryError(
      "temporary",
      rejectedErrors.map((each) => missedRecipient(each).problem).join("; "),
    );
  }
  // Node appends advice about its own flags to certificate errors.
  const detail = error.message.replace(/; if the root CA .*/, "");
  const isUntrusted = code === "ESOCKET" && detail.includes("certificate");
  const stage = isUntrusted ? "its TLS certificate is not trusted" : STAGES[code];
  throw new DeliveryError(kindOf(error), stage === undefined ? detail : `${stage} (${detail})`);
}

function kindOf(error: SMTPError): FailureKind {
  if (!isFinal(error)) return "temporary";
  if (error.code === "EAUTH") return "denied";
  return error.code === "EMESSAGE" ? "refused" : "temporary";
}
