import * as z from "zod";

const FORMATS = ["json", "discord", "slack", "telegram", "gotify", "pushover"] as const;
/** `json` is our own body, for programs. */
export const webhookFormatSchema = z.enum(FORMATS, `must be one of ${FORMATS.join(", ")}`);
export type WebhookFormat = z.infer<typeof webhookFormatSchema>;

const WELL_KNOWN: readonly (readonly [WebhookFormat, RegExp])[] = [
  ["discord", /^(\w+\.)?discord(app)?\.com\/api(\/v\d+)?\/webhooks\/[^/]+\/[^/]+\/?$/],
  ["slack", /^hooks\.slack(-gov)?\.com\/services\//],
  ["telegram", /^api\.telegram\.org\//],
  ["pushover", /^api\.pushover\.net\//],
];
/** Gotify is self-hosted, so only its path and the shape of its application tokens give it away. */
const GOTIFY_TOKEN = /^(A[\w.-]{14}|A[\w.-]{22}|gtfya\..+)$/;

/** @returns the service that a URL belongs to, or `json` for any other text */
export function formatOfUrl(text: string): WebhookFormat {
  if (!URL.canParse(text)) return "json";
  const { hostname, pathname, searchParams } = new URL(text);
  if (pathname.endsWith("/message") && GOTIFY_TOKEN.test(searchParams.get("token") ?? "")) return "gotify";
  return WELL_KNOWN.find(([, pattern]) => pattern.test(hostname + pathname))?.[0] ?? "json";
}
