import { describeNetworkError, MeshError } from "@pi-controller/schema";
import type { Destination } from "../channels/destination.ts";
import type { AlertsContext } from "../ports.ts";
import type { Deliver } from "../queue/alert-sender.ts";
import { MAX_PROBLEM_CHARACTERS } from "../queue/journal.ts";
import type { Message } from "../queue/message.ts";
import { oneLine } from "../sources/new-alert.ts";
import { ntfyPost } from "./ntfy.ts";
import { postJson } from "./post-json.ts";
import { webhookPost } from "./webhook.ts";

const TIMEOUT_SECONDS = 20;
/** Shorter parts of a URL, such as `api`, are ordinary words. */
const MIN_SECRET_PART = 8;

/** Delivers over the real network. */
export function networkDelivery(
  { clock, now }: Pick<AlertsContext, "clock" | "now">,
  stopped: AbortSignal,
): Deliver {
  return async (destination, message) => {
    const deadline = new AbortController();
    const timer = clock.setTimer(() => deadline.abort(), TIMEOUT_SECONDS * 1_000);
    try {
      await send(destination, message, { nowMs: now(), signal: AbortSignal.any([stopped, deadline.signal]) });
    } catch (error) {
      let cause = withoutSecrets(describeNetworkError(error), destination);
      if (deadline.signal.aborted) cause = `the server did not respond within ${TIMEOUT_SECONDS} seconds`;
      if (stopped.aborted) cause = "the sending node was shut down";
      const sentence = cause.charAt(0).toUpperCase() + cause.slice(1);
      // Without the original error, which names the address.
      throw new MeshError("UNAVAILABLE", oneLine(sentence, MAX_PROBLEM_CHARACTERS));
    } finally {
      timer.cancel();
    }
  };
}

async function send(
  destination: Destination,
  message: Message,
  { nowMs, signal }: { readonly nowMs: number; readonly signal: AbortSignal },
): Promise<void> {
  switch (destination.kind) {
    case "ntfy":
      return postJson(ntfyPost(destination, message), signal);
    case "webhook":
      return postJson(webhookPost(destination, message, nowMs), signal);
    case "email": {
      const { sendEmail } = await import("./email.ts");
      return sendEmail(destination, message, signal);
    }
  }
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
  const parts = [pathname, search, ...segments, ...searchParams.values()].filter(
    ({ length }) => length >= MIN_SECRET_PART,
  );
  const keys =
    destination.kind === "ntfy" ? [destination.accessToken, segments.at(-1)] : [destination.signingSecret];
  return [href, hostname, password, ...parts, ...keys];
}
