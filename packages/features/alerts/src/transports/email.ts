import { once } from "node:events";
import { connect, isIP } from "node:net";
import { connect as connectTls } from "node:tls";
import { abortable, errorCode, errorMessage, trustedAuthorities } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { createTransport } from "nodemailer";
import type { DestinationOf } from "../channels/destination.ts";
import { type Message, withoutEncodedWords } from "../queue/message.ts";

const MAX_RESPONSE_BYTES = 64 * 1024;
const GREETING_TIMEOUT_MS = 15_000;

const STAGES: Readonly<Record<string, string>> = {
  EAUTH: "the server rejected the user name or password",
  ETLS: "the connection could not be encrypted with STARTTLS",
  EENVELOPE: "the server rejected the sender or the recipients",
  EMESSAGE: "the server rejected the message",
  ETIMEDOUT: "the server did not respond; check the port, and whether it expects TLS instead of STARTTLS",
};

/** @throws MeshError UNAVAILABLE with the server's reason; Node's network errors */
export async function sendEmail(
  destination: DestinationOf<"email">,
  message: Message,
  signal: AbortSignal,
): Promise<void> {
  const { host, port, security, smtpPassword, smtpUser } = destination;
  const tls = { ca: await trustedAuthorities(), host, ...(isIP(host) === 0 ? { servername: host } : {}) };
  // Our own socket can be cancelled, finds .local names, and keeps the error codes that nodemailer replaces.
  const socket = security === "tls" ? connectTls({ ...tls, port }) : connect({ host, port });
  // Errors reach `once` or nodemailer, except for those after the end.
  socket.on("error", () => {});
  try {
    await once(socket, security === "tls" ? "secureConnect" : "connect", { signal });
    const options = {
      host,
      port,
      tls,
      connection: socket,
      secure: security === "tls",
      secured: security === "tls",
      requireTLS: security === "starttls",
      ignoreTLS: security === "none",
      greetingTimeout: GREETING_TIMEOUT_MS,
      maxResponseSize: MAX_RESPONSE_BYTES,
      ...(smtpUser === undefined ? {} : { auth: { user: smtpUser, pass: smtpPassword } }),
    };
    const transport = createTransport(options);
    const sending = transport.sendMail(mailOf(destination, message)).catch(explain);
    const { rejected } = await abortable(sending, signal);
    // An alert counts as delivered all the same, or the other recipients would get it again and again.
    if (message.isTest && rejected.length > 0) {
      throw new MeshError(
        "UNAVAILABLE",
        `the server rejected the recipient ${rejected.map(String).join(", ")}`,
      );
    }
  } finally {
    socket.destroy();
  }
}

function mailOf({ from, to }: DestinationOf<"email">, { id, sender, text, title }: Message) {
  return {
    from: { name: "Pi-Controller", address: from },
    to: to.map((address) => ({ name: "", address })),
    subject: withoutEncodedWords(title),
    text: `${text}\n\n-- \nSent by Pi-Controller on ${sender}\n`,
    messageId: `<${id}@pi-controller.invalid>`,
    // Keeps out-of-office replies away (RFC 3834).
    headers: { "Auto-Submitted": "auto-generated" },
  };
}

function explain(error: unknown): never {
  // Node appends advice about its own flags to certificate errors.
  const detail = errorMessage(error).replace(/; if the root CA .*/, "");
  const code = errorCode(error) ?? "";
  const isUntrusted = code === "ESOCKET" && detail.includes("certificate");
  const stage = isUntrusted ? "its TLS certificate is not trusted" : STAGES[code];
  throw new MeshError("UNAVAILABLE", stage === undefined ? detail : `${stage} (${detail})`);
}
