import { defineResource } from "@pi-controller/procedures/resource";
import {
  displayNameSchema,
  dnsLabelSchema,
  HOST_PORT_FORMS,
  nodeIdSchema,
  readHostPort,
  timestampSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { TOPICS, topicSchema } from "./alert.ts";
import { webhookFormatSchema } from "./webhook-format.ts";

export const MAX_CHANNELS = 16;
export const DEFAULT_DELAY_SECONDS = 60;
export const DEFAULT_SMTP_PORTS = { starttls: 587, tls: 465, none: 25 } as const;
const MIN_SECRET_CHARACTERS = 16;

export const channelNameSchema = dnsLabelSchema;
export const channelKindSchema = z.enum(["ntfy", "webhook", "email"], "must be ntfy, webhook or email");
export type ChannelKind = z.infer<typeof channelKindSchema>;

const line = (what: string, max: number) =>
  z
    .string()
    .min(1, `must be ${what}`)
    .max(max, `must be ${what} of at most ${max} characters`)
    .regex(/^[^\r\n\0]*$/, `must be ${what} on one line`);

const emailSchema = z
  .string()
  .max(254, "must be an email address of at most 254 characters")
  .regex(z.regexes.html5Email, "must be an email address such as ada@example.org");

const CHAT = "must be a number such as -1001234567890, or a channel's @name";
const PORT = "must be a port from 1 to 65535";
const DELAY = "must be a whole number of seconds from 0 to 3600";

/** Where a channel sends to. The kind decides which fields it takes. No call returns them, except `to`. */
export const destinationFieldsSchema = z.strictObject({
  url: line("a URL", 2_048)
    .optional()
    .describe("For ntfy, the topic's URL, as in https://ntfy.example.org/TOPIC; for a webhook, its URL"),
  format: webhookFormatSchema
    .optional()
    .describe(
      "For a webhook, the service that receives it; by default it is recognised from the URL, or else json",
    ),
  accessToken: line("a token", 512)
    .regex(/^[!-~]*$/, "must be a token of ASCII characters without spaces")
    .optional()
    .describe("The token of a protected ntfy topic, a Telegram bot, or a Gotify or Pushover application"),
  chatId: z
    .union([z.string().regex(/^(-?\d{1,20}|@\w{1,64})$/, CHAT), z.int()], CHAT)
    .optional()
    .describe("For Telegram, the chat that the bot writes to"),
  userKey: line("a key", 512).optional().describe("For Pushover, the key of a user or group"),
  signingSecret: line("a secret", 512)
    .min(MIN_SECRET_CHARACTERS, `must have at least ${MIN_SECRET_CHARACTERS} characters`)
    .optional()
    .describe("For a webhook, the key of its HMAC signature; without one, requests are not signed"),
  host: z
    .string()
    .refine((text) => readHostPort(text) !== undefined, `must be ${HOST_PORT_FORMS}`)
    .optional()
    .describe("For email, the SMTP server, as HOST or HOST:PORT"),
  port: z
    .int(PORT)
    .min(1, PORT)
    .max(65_535, PORT)
    .optional()
    .describe("The SMTP server's port; by default 587 for starttls, 465 for tls and 25 for none"),
  security: z
    .enum(["starttls", "tls", "none"], "must be starttls, tls or none")
    .optional()
    .describe("How the SMTP connection is encrypted; by default tls on port 465, and otherwise starttls"),
  smtpUser: line("a user name", 254).optional().describe("The user name for the SMTP server"),
  smtpPassword: line("a password", 512).optional().describe("The password for the SMTP server"),
  from: emailSchema.optional().describe("The sender's email address"),
  to: z
    .array(emailSchema)
    .min(1, "must have at least one address")
    .max(10, "must have at most 10 addresses")
    .optional()
    .describe("The recipients' email addresses"),
});
export type DestinationFields = z.infer<typeof destinationFieldsSchema>;

const fields = destinationFieldsSchema.shape;
const serviceFormatSchema = webhookFormatSchema.exclude(["json"]);
/** A host name or an IP address. */
export const smtpHostSchema = z.string().regex(/^([\w.-]{1,253}|[0-9a-f]*:[0-9a-f]*:[0-9a-f:.]{0,40})$/i);

/** A checked destination, with its defaults. */
const destinationSchema = z.discriminatedUnion("kind", [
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

export const channelOptionsSchema = z.object({
  topics: z
    .array(topicSchema)
    .min(1, "must have at least one topic")
    .max(TOPICS.length)
    .describe("What the channel reports; by default everything"),
  delaySeconds: z
    .int(DELAY)
    .min(0, DELAY)
    .max(3_600, DELAY)
    .describe("How long a problem must last before it is reported; 60 by default"),
  paused: z.boolean().describe("Report nothing until this is turned off again"),
});
export type ChannelOptions = z.infer<typeof channelOptionsSchema>;

/** A place that alerts are sent to, and how their delivery is going. */
export const channelViewSchema = z.object({
  name: channelNameSchema,
  displayName: displayNameSchema.optional(),
  kind: channelKindSchema,
  /** Null unless the kind is `webhook` and a node that has its secret is responding. */
  format: webhookFormatSchema.nullable().default(null),
  ...channelOptionsSchema.shape,
  topics: z.array(z.string()).describe("What the channel reports"),
  allTopics: z.array(z.string()).describe("The same as topics"),
  /** Empty unless the kind is `email`. */
  to: z.array(z.string()),
  /** `untested`: nothing has been sent yet. */
  state: z.enum(["ok", "untested", "failing", "paused"]),
  /** Why it is failing. */
  problem: z.string().nullable(),
  /** The number of alerts that have not been delivered yet. */
  waiting: z.int().nonnegative(),
  deliveredAt: timestampSchema.nullable(),
  /** The nodes that have its secret, in failover order. */
  senders: z.array(z.object({ node: nodeIdSchema, name: z.string(), isAlive: z.boolean() })),
});
export type ChannelView = z.infer<typeof channelViewSchema>;

export const alertChannels = defineResource({
  kind: "alert-channels",
  noun: "alert channel",
  limit: MAX_CHANNELS,
  spec: z.strictObject({
    name: channelNameSchema,
    displayName: displayNameSchema.optional(),
    kind: channelKindSchema,
    ...channelOptionsSchema.shape,
    /** The recipients of emails, which follow from the destination. */
    to: z.array(z.string().max(254)).max(10).default([]),
    destination: destinationSchema.optional(),
  }),
  secret: "destination",
  file: {
    isWritable: true,
    schema: z.strictObject({
      name: channelNameSchema.describe("The channel's name"),
      displayName: displayNameSchema.optional().describe("The name that people see"),
      kind: channelKindSchema.describe("How alerts are delivered. It must suit the destination"),
      topics: channelOptionsSchema.shape.topics.default([...TOPICS]),
      delaySeconds: channelOptionsSchema.shape.delaySeconds.default(DEFAULT_DELAY_SECONDS),
      paused: channelOptionsSchema.shape.paused.default(false),
    }),
  },
  shown: channelViewSchema,
  page: "alerts",
  rights: {
    list: { verb: "list", resource: "alerts" },
    get: { verb: "list", resource: "alerts" },
    save: { verb: "update", resource: "alerts" },
    delete: { verb: "delete", resource: "alerts" },
  },
  verbs: ["list", "get", "delete", "history", "undo"],
  names: {
    list: "alerts.channels",
    get: "alerts.get-channel",
    delete: "alerts.delete-channel",
    history: "alerts.channel-history",
    undo: "alerts.undo-channel",
  },
  details: {
    list: { summary: "List the alert channels and their delivery state" },
    delete: { summary: "Delete an alert channel, with the alerts that it has not delivered" },
  },
});
export type ChannelSpec = z.infer<typeof alertChannels.spec>;

export const testResultSchema = z.object({
  /** The name of the node that sent the test. */
  sender: z.string(),
  /** Null if the receiver accepted the message. */
  problem: z.string().nullable(),
});
export type TestResult = z.infer<typeof testResultSchema>;
