import type { DestinationOf } from "../channels/destination.ts";
import { type Message, withoutEncodedWords } from "../queue/message.ts";
import type { JsonPost } from "./post-json.ts";

/** ntfy shows these tags as icons. */
const LOOKS = {
  info: { priority: 3, tags: ["information_source"] },
  warning: { priority: 4, tags: ["warning"] },
  critical: { priority: 5, tags: ["rotating_light"] },
} as const;

/** Publishes as JSON to the server's root, which keeps users' text out of headers. */
export function ntfyPost({ accessToken, url: topicUrl }: DestinationOf<"ntfy">, message: Message): JsonPost {
  const url = new URL(topicUrl);
  const topicAt = url.pathname.lastIndexOf("/") + 1;
  const topic = url.pathname.slice(topicAt);
  url.pathname = url.pathname.slice(0, topicAt);
  const { id, link, severity, text, title } = message;
  return {
    url,
    // A notification replaces an earlier one with the same sequence id, so a duplicate is shown once.
    body: JSON.stringify({
      topic,
      title: withoutEncodedWords(title),
      message: text,
      click: link,
      sequence_id: id,
      ...LOOKS[severity],
    }),
    headers: accessToken === undefined ? {} : { Authorization: `Bearer ${accessToken}` },
  };
}
