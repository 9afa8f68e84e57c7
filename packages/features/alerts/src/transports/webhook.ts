import { createHmac } from "node:crypto";
import type { DestinationOf } from "../channels/destination.ts";
import type { Message } from "../queue/message.ts";
import type { JsonPost } from "./post-json.ts";
import { SERVICES } from "./services.ts";

/** The request in the channel's format. It is signed if the channel has a secret. */
export function webhookPost(
  destination: DestinationOf<"webhook">,
  message: Message,
  nowMs: number,
): JsonPost {
  const { format, signingSecret } = destination;
  const url = new URL(destination.url);
  const service = format && SERVICES[format];
  const request = service?.request(url, message);
  const body = JSON.stringify(request?.body ?? ownBody(message, nowMs));
  const headers: Record<string, string> = { ...request?.headers, "X-Pi-Controller-Id": message.id };
  if (signingSecret !== undefined) {
    const signature = createHmac("sha256", signingSecret).update(body).digest("hex");
    headers["X-Pi-Controller-Signature"] = `sha256=${signature}`;
  }
  return { url, body, headers, service };
}

/** The timestamp is in the body, so that receivers which can only verify a body's HMAC, as for GitHub, cover it too. */
function ownBody(
  { alerts, id, isTest, link, sender, severity, text, title }: Message,
  nowMs: number,
): object {
  return {
    id,
    timestamp: Math.floor(nowMs / 1_000),
    test: isTest,
    sender,
    severity,
    title,
    text,
    url: link,
    alerts,
  };
}
