import { once } from "node:events";
import { connect } from "node:net";
import { SingleTimer } from "@pi-controller/runtime";
import { describeNetworkError } from "@pi-controller/schema";
import type { Destination } from "../channels/destination.ts";
import type { AlertsContext } from "../ports.ts";
import { MAX_PROBLEM_CHARACTERS } from "../queue/journal.ts";
import type { Message } from "../queue/message.ts";
import { DeliveryError, type Receipt, type Transport } from "../queue/transport.ts";
import { oneLine } from "../sources/new-alert.ts";
import { ntfyPost } from "./ntfy.ts";
import { postJson } from "./post-json.ts";
import { webhookPost } from "./webhook.ts";

const TIMEOUT_SECONDS = 20;
/** A mail server may scan a message before it answers. Giving up sooner causes duplicates (RFC 5321, section 4.5.3.2.6). */
const SCAN_TIMEOUT_SECONDS = 600;
/** Shorter parts of a URL, such as `api`, are ordinary words. */
const MIN_SECRET_PART = 8;

interface Deadline {
  readonly signal: AbortSignal;
  readonly restart: (seconds: number) => void;
}

/** Delivers over the real network. */
export function networkTransport(
  { clock, now }: Pick<AlertsContext, "clock" | "now">,
  stopped: AbortSignal,
): Transport {
  /** Limits the time of `work`, and rewrites its errors for users. */
  async function attempt<T>(destination: Destination, work: (deadline: Deadline) => Promise<T>): Promise<T> {
    const expired = new AbortController();
    const timer = new SingleTimer(clock, () => expired.abort());
    let allowedSeconds = 0;
    const restart = (seconds: number) => {
      allowedSeconds = seconds;
      timer.set(seconds * 1_000);
    };
    restart(TIMEOUT_SECONDS);
    try {
      return await work({ signal: AbortSignal.any([stopped, expired.signal]), restart });
    } catch (error) {
      let cause = describeNetworkError(error);
      if (expired.signal.aborted) cause = `the server did not respond within ${allowedSeconds} seconds`;
      if (stopped.aborted) cause = "the sending node was shut down";
      const known = error instanceof DeliveryError ? error : undefined;
      // Without the original error, which names the address.
      throw new DeliveryError(
        known?.kind ?? "temporary",
        problemText(cause, destination),
        known?.retryAfterMs,
      );
    } finally {
      timer.cancel();
    }
  }

  async function send(
    destination: Destination,
    message: Message,
    { restart, signal }: Deadline,
  ): Promise<Receipt> {
    if (destination.kind !== "email") {
      const post =
        destination.kind === "ntfy"
          ? ntfyPost(destination, message)
          : webhookPost(destination, message, now());
      await postJson(post, { now, signal });
      return [];
    }
    const { sendEmail } = await import("./email.ts");
    // Somebody is waiting for the result of a test.
    const onContent = () => restart(message.isTest ? TIMEOUT_SECONDS : SCAN_TIMEOUT_SECONDS);
    const receipt = await sendEmail(destination, message, { clock, onContent, signal });
    return receipt.map((missed) => ({ ...missed, problem: problemText(missed.problem, destination) }));
  }

  return {
    deliver: (destination, message) =>
      attempt(destination, (deadline) => send(destination, message, deadline)),
    probe: (destination) => attempt(destination, ({ signal }) => connectOnce(destination, signal)),
  };
}

async function connectOnce(destination: Destination, signal: AbortSignal): Promise<void> {
  const { host, port } = destination.kind === "email" ? destination : addressOf(new URL(destination.url));
  const socket = connect({ host, port });
  try {
    await once(socket, "connect", { signal });
  } finally {
    socket.destroy();
  }
}

function addressOf({ hostname, port, protocol }: URL): { host: string; port: number } {
  return { host: hostname.replace(/^\[|\]$/g, ""), port: Number(port) || (protocol === "https:" ? 443 : 80) };
}

function problemText(cause: string, destination: Destination): string {
  const text = withoutSecrets(cause, destination);
  return oneLine(text.charAt(0).toUpperCase() + text.slice(1), MAX_PROBLEM_CHARACTERS);
}

/** Servers and resolvers echo their input in error messages. */
export function withoutSecrets(text: string, destination: Destination): string {
  const secrets = secretsOf(destination).filter(
    (secret) => secret !== undefined && secret !== "",
  ) as string[];
  const longestFirst = secrets.sort((a, b) => b.length - a.length);
  return longestFirst.reduce((rest, secret) => rest.replaceAll(secret, "[hidden]"), text);
}

function secretsOf(destination: Destination): (string | undefined)[] {
  if (destination.kind === "email") {
    const { smtpPassword = "", smtpUser = "" } = destination;
    const encoded = [smtpPassword, `\0${smtpUser}\0${smtpPassword}`].map((each) =>
      Buffer.from(each).toString("base64"),
    );
    return smtpPassword === "" ? [] : [smtpPassword, ...encoded];
  }
  const { hostname, href, password, pathname, search, searchParams } = new URL(destination.url);
  const segments = pathname.split("/");
  // A Telegram token is `NUMBER:KEY`, behind `bot` in the path.
  const halves = segments.flatMap((segment) => segment.split(":"));
  const parts = [pathname, search, ...segments, ...halves, ...searchParams.values()].filter(
    ({ length }) => length >= MIN_SECRET_PART,
  );
  const keys =
    destination.kind === "ntfy"
      ? [destination.accessToken, segments.at(-1)]
      : [destination.signingSecret, searchParams.get("token") ?? undefined];
  return [href, hostname, password, ...parts, ...keys];
}
