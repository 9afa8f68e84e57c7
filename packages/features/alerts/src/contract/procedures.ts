import { procedure } from "@pi-controller/procedures/contract";
import { displayNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { alertViewSchema, MAX_TEXT_CHARACTERS, MAX_TITLE_CHARACTERS, severitySchema } from "./alert.ts";
import {
  alertChannels,
  channelKindSchema,
  channelNameSchema,
  channelOptionsSchema,
  channelViewSchema,
  destinationFieldsSchema,
  testResultSchema,
} from "./channel.ts";

const channelsPath = "/api/v2/alert-channels";
const name = channelNameSchema.describe("The channel's name");
const settings = {
  displayName: displayNameSchema.nullable().optional().describe("The name that people see, such as My phone"),
  ...destinationFieldsSchema.shape,
  ...channelOptionsSchema.partial().shape,
};

export const listAlerts = procedure({
  name: "alerts.list",
  summary: "List recent alerts, newest first",
  input: z.strictObject({}),
  output: z.object({ items: z.array(alertViewSchema) }),
  right: { verb: "list", resource: "alerts" },
  http: { method: "GET", path: "/api/v2/alerts" },
});

export const sendAlert = procedure({
  name: "alerts.send",
  summary: "Send an alert of your own",
  description: "It is queued for every channel that has the topic `rules`.",
  input: z.strictObject({
    title: z.string().trim().min(1, "must not be empty").max(MAX_TITLE_CHARACTERS).describe("What happened"),
    text: z.string().max(MAX_TEXT_CHARACTERS).default("").describe("The details"),
    severity: severitySchema.default("warning").describe("How urgent it is"),
  }),
  output: z.object({ channels: z.array(z.string()) }),
  returns: "The channels that will deliver it",
  right: { verb: "create", resource: "alert-messages" },
  changes: "state",
  errors: ["FAILED_PRECONDITION"],
  meanings: { FAILED_PRECONDITION: "No channel would deliver it" },
  http: { method: "POST", path: "/api/v2/alerts", status: 202 },
});

export const { delete: deleteChannel, get: getChannel, list: listChannels } = alertChannels.procedures;

export const createChannel = procedure({
  name: "alerts.create-channel",
  summary: "Add an alert channel: ntfy, email, or a webhook such as Discord's or Telegram's",
  description: "The destination is a secret: up to three nodes store it, and no call returns it.",
  input: z.strictObject({ name, kind: channelKindSchema.describe("How alerts are delivered"), ...settings }),
  output: channelViewSchema,
  right: { verb: "create", resource: "alerts" },
  changes: "configuration",
  idempotency: "none",
  isUntimed: true,
  errors: ["ALREADY_EXISTS", "RESOURCE_EXHAUSTED"],
  http: { method: "POST", path: channelsPath, status: 201 },
});
export type ChannelCreation = z.infer<typeof createChannel.input>;

export const updateChannel = procedure({
  name: "alerts.update-channel",
  summary: "Change an alert channel, or pause it",
  description:
    "Options that you leave out keep their values. The destination is replaced as a whole: give all of its fields, or none.",
  input: z.strictObject({ name, ...settings }),
  output: channelViewSchema,
  right: { verb: "update", resource: "alerts" },
  changes: "configuration",
  idempotency: "none",
  isUntimed: true,
  isRevised: true,
  errors: ["NOT_FOUND"],
  http: { method: "PATCH", path: `${channelsPath}/{name}` },
});
export type ChannelUpdate = z.infer<typeof updateChannel.input>;

export const testChannel = procedure({
  name: "alerts.test",
  summary: "Send a test message through a channel",
  input: z.strictObject({ name }),
  output: testResultSchema,
  right: { verb: "update", resource: "alerts" },
  changes: "state",
  isUntimed: true,
  errors: ["NOT_FOUND"],
  http: { method: "POST", path: `${channelsPath}/{name}/test` },
});
