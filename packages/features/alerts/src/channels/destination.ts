import { createHmac, hash, randomBytes } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { type NodeId, readHostPort } from "@pi-controller/schema";
import * as z from "zod";
import {
  type ChannelKind,
  DEFAULT_SMTP_PORTS,
  type DestinationFields,
  destinationFieldsSchema,
  formatOfUrl,
  type WebhookFormat,
  webhookFormatSchema,
} from "../contract/index.ts";
import { fail } from "./invalid-field.ts";
import { DEFAULT_URLS, webhookUrl } from "./webhook-url.ts";

const fields = destinationFieldsSchema.shape;
const serviceFormatSchema = webhookFormatSchema.exclude(["json"]);
export type ServiceFormat = z.infer<typeof serviceFormatSchema>;
/** A host name or an IP address. */
const smtpHostSchema = z.string().regex(/^([\w.-]{1,253}|[0-9a-f]*:[0-9a-f]*:[0-9a-f:.]{0,40})$/i);

export const destinationSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("ntfy"), url: fields.url.unwrap(), accessToken: fields.accessToken }),
  z.object({
    kind: z.literal("webhook"),
    url: fields.url.unwrap(),
    /** Absent for `json`. */
    format: serviceFormatSchema.optional(),
    signingSecret: fields.signingSecret,
  }),
  z.object({
    kind: z.literal("email"),
    host: smtpHostSchema,
    port: fields.port.unwrap(),
    security: fields.security.unwrap(),
    smtpUser: fields.smtpUser,
    smtpPassword: fields.smtpPassword,
    from: fields.from.unwrap(),
    to: fields.to.unwrap(),
  }),
]);
export type Destination = z.infer<typeof destinationSchema>;
export type DestinationOf<Kind extends ChannelKind> = Extract<Destination, { kind: Kind }>;

/** The salt keeps members from guessing a short topic or password from the published digest. */
export const secretSchema = z.object({ salt: z.string().max(64), destination: destinationSchema });
export type Secret = z.infer<typeof secretSchema>;

/** @returns undefined for a destination that is not a webhook */
export function formatOf(destination: Destination | undefined): WebhookFormat | undefined {
  return destination?.kind === "webhook" ? (destination.format ?? "json") : undefined;
}

export function newSecret(destination: Destination): Secret {
  return { salt: randomBytes(16).toString("hex"), destination };
}

export function secretDigest(secret: Secret): string {
  // The round trip drops undefined fields, as storing and sending do.
  return hash("sha256", canonicalJson(JSON.parse(JSON.stringify(secret))));
}

/** Only a node that has the secret can compute this, and it cannot pass off another's as its own. */
export function holderProof({ salt }: Secret, holder: NodeId): string {
  return createHmac("sha256", salt).update(holder).digest("hex");
}

const FIELDS_OF: Readonly<Record<ChannelKind, readonly string[]>> = {
  ntfy: ["url", "accessToken"],
  webhook: ["url", "format", "signingSecret", "accessToken", "chatId", "userKey"],
  email: ["host", "port", "security", "smtpUser", "smtpPassword", "from", "to"],
};
/** ntfy's rule for topic names. */
const TOPIC_PATH = /\/[\w-]{1,64}$/;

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
  if (!fields.url.safeParse(url.href).success) fail("url", "is too long");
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
