import { parseInput, parseJson, readHostPort } from "@pi-controller/schema";
import {
  type ChannelKind,
  DEFAULT_SMTP_PORTS,
  type Destination,
  type DestinationFields,
  destinationFieldsSchema,
  formatOfUrl,
  smtpHostSchema,
  type WebhookFormat,
} from "../contract/index.ts";
import { fail } from "./invalid-field.ts";
import { DEFAULT_URLS, webhookUrl } from "./webhook-url.ts";

export type { Destination };
export type ServiceFormat = Exclude<WebhookFormat, "json">;
export type DestinationOf<Kind extends ChannelKind> = Extract<Destination, { kind: Kind }>;

/** @returns undefined for a destination that is not a webhook */
export function formatOf(destination: Destination | undefined): WebhookFormat | undefined {
  return destination?.kind === "webhook" ? (destination.format ?? "json") : undefined;
}

const FIELDS_OF: Readonly<Record<ChannelKind, readonly string[]>> = {
  ntfy: ["url", "accessToken"],
  webhook: ["url", "format", "signingSecret", "accessToken", "chatId", "userKey"],
  email: ["host", "port", "security", "smtpUser", "smtpPassword", "from", "to"],
};
/** ntfy's rule for topic names. */
const TOPIC_PATH = /\/[\w-]{1,64}$/;

/** @param text a URL, or the fields as a JSON object @throws MeshError INVALID_ARGUMENT naming the field */
export function readDestination(kind: ChannelKind, text: string): Destination {
  const given = text.trimStart().startsWith("{") ? parseJson(text) : { url: text.trim() };
  if (given === undefined) fail("destination", "must be a URL or valid JSON");
  return toDestination(kind, parseInput(destinationFieldsSchema, given, "alert channel"));
}

/** Checks that the fields suit the kind, and fills in defaults. @throws MeshError INVALID_ARGUMENT naming the field */
export function toDestination(kind: ChannelKind, given: DestinationFields): Destination {
  for (const [field, value] of Object.entries(given)) {
    if (value !== undefined && !FIELDS_OF[kind].includes(field))
      fail(field, `does not apply to ${kind} channels`);
  }
  const required = <Field extends keyof DestinationFields>(field: Field) =>
    given[field] ?? fail(field, `is required for ${kind} channels`);
  switch (kind) {
    case "ntfy":
      return { kind, url: topicUrl(required("url")), accessToken: given.accessToken };
    case "webhook": {
      const format = given.format ?? formatOfUrl(required("url"));
      const typed = httpUrl(given.url ?? DEFAULT_URLS[format] ?? required("url"));
      const url = httpUrl(webhookUrl(format, typed, given).href).href;
      return {
        kind,
        url,
        format: format === "json" ? undefined : format,
        signingSecret: given.signingSecret,
      };
    }
    case "email": {
      const { host, port } = smtpServer(required("host"), given.port);
      return { kind, host, from: required("from"), to: required("to"), ...smtpLogin({ ...given, port }) };
    }
  }
}

function smtpServer(
  typed: string,
  givenPort: number | undefined,
): { host: string; port: number | undefined } {
  const { host = "", port = givenPort } = readHostPort(typed) ?? {};
  if (!smtpHostSchema.safeParse(host).success) fail("host", "must be a host name or IP address");
  if (port !== (givenPort ?? port)) fail("port", `differs from the port in host, which is ${port}`);
  return { host, port };
}

function smtpLogin({ port, security: chosen, smtpPassword, smtpUser }: DestinationFields) {
  const security = chosen ?? (port === DEFAULT_SMTP_PORTS.tls ? "tls" : "starttls");
  if (smtpUser === undefined && smtpPassword !== undefined) fail("smtpUser", "is required with a password");
  if (smtpUser !== undefined && smtpPassword === undefined)
    fail("smtpPassword", "is required with a user name");
  if (security === "none" && smtpPassword !== undefined) {
    fail("security", "must be starttls or tls, because a password is never sent unencrypted");
  }
  return { port: port ?? DEFAULT_SMTP_PORTS[security], security, smtpUser, smtpPassword };
}

function httpUrl(text: string): URL {
  const url = URL.parse(text);
  if (url?.protocol !== "https:" && url?.protocol !== "http:") {
    fail("url", "must be a URL that starts with https:// or http://");
  }
  // Escaping can make it longer than what was typed.
  if (!destinationFieldsSchema.shape.url.safeParse(url.href).success) fail("url", "is too long");
  return url;
}

function topicUrl(text: string): string {
  const url = httpUrl(text);
  url.pathname = url.pathname.replace(/\/$/, "");
  if (!TOPIC_PATH.test(url.pathname)) {
    fail("url", "must end in a topic of up to 64 letters, digits, hyphens and underscores");
  }
  return url.href;
}
