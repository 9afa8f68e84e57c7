import type { DestinationFields, WebhookFormat } from "../contract/index.ts";
import { fail } from "./invalid-field.ts";

/** The services that have one address for all users. */
export const DEFAULT_URLS: Partial<Record<WebhookFormat, string>> = {
  telegram: "https://api.telegram.org",
  pushover: "https://api.pushover.net",
};

const CREDENTIALS = ["accessToken", "chatId", "userKey"] as const;
type Credential = (typeof CREDENTIALS)[number];
const CREDENTIALS_OF: Partial<Record<WebhookFormat, readonly Credential[]>> = {
  telegram: ["accessToken", "chatId"],
  gotify: ["accessToken"],
  pushover: ["accessToken", "userKey"],
};
/** The end of a Bot API path: the bot's token, and optionally a method. */
const TELEGRAM_PATH = /\/bot(\d+(?::|%3A)[\w-]+)(?:\/\w*)?$/i;

/**
 * The URL to post to, with all credentials in it. Each can be given in its own field or in the URL, as the services' guides do.
 *
 * @throws MeshError INVALID_ARGUMENT naming the field
 */
export function webhookUrl(format: WebhookFormat, typed: URL, given: DestinationFields): URL {
  for (const field of CREDENTIALS) {
    if (given[field] !== undefined && !CREDENTIALS_OF[format]?.includes(field))
      fail(field, `does not apply to the ${format} format`);
  }
  const url = new URL(typed);
  const required = (field: Credential, inUrl: string | null | undefined) =>
    String(given[field] ?? (inUrl || fail(field, `is required for the ${format} format`)));
  const setParameter = (name: string, field: Credential) =>
    url.searchParams.set(name, required(field, url.searchParams.get(name)));
  const endPathWith = (end: string) => {
    const path = url.pathname.replace(/\/$/, "");
    url.pathname = path.endsWith(end) ? path : path + end;
  };
  if (format === "telegram") {
    const token = required("accessToken", TELEGRAM_PATH.exec(url.pathname)?.[1]).replace(/^bot/, "");
    if (!TELEGRAM_PATH.test(`/bot${token}`))
      fail("accessToken", "must be a bot token, such as 123456:ABC-DEF");
    url.pathname = url.pathname.replace(TELEGRAM_PATH, "");
    endPathWith(`/bot${token.replace(/%3A/i, ":")}/sendMessage`);
    setParameter("chat_id", "chatId");
  } else if (format === "gotify") {
    endPathWith("/message");
    setParameter("token", "accessToken");
  } else if (format === "pushover") {
    if (url.pathname === "/") url.pathname = "/1/messages.json";
    setParameter("token", "accessToken");
    setParameter("user", "userKey");
  }
  return url;
}
