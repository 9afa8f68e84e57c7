import { createHmac } from "node:crypto";
import type { DestinationOf } from "../channels/destination.ts";
import type { Message } from "../queue/message.ts";
import type { JsonPost } from "./post-json.ts";

/** The timestamp is in the body, so that receivers which can only verify a body's HMAC, as for GitHub, cover it too. */
export function webhookPost(
  { signingSecret, url }: DestinationOf<"webhook">,
  { alerts, id, isTest, sender, severity, text, title }: Message,
  nowMs: number,
): JsonPost {
  const timestamp = Math.floor(nowMs / 1_000);
  const body = JSON.stringify({ id, timestamp, test: isTest, sender, severity, title, text, alerts });
  const signature = createHmac("sha256", signingSecret).update(body).digest("hex");
  return {
    url: new URL(url),
    body,
    headers: { "X-Pi-Controller-Id": id, "X-Pi-Controller-Signature": `sha256=${signature}` },
  };
}
