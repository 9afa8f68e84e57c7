import { procedure } from "@pi-controller/procedures/contract";
import { defineResource, setting } from "@pi-controller/procedures/resource";
import { HOST_PORT_FORMS, nodeIdSchema, readHostPort, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { priorities, unitNameSchema } from "./journal.ts";

/** Below the default limits of rsyslog and Promtail. */
export const DEFAULT_MAX_LINE_BYTES = 8_000;

export const forwardingSettingsSchema = z.strictObject({
  host: z
    .string()
    .regex(/^[\da-z:][\w.:-]{0,252}$/i, "must be a host name or an IP address")
    .describe("The name or IP address of the syslog server"),
  port: z.int().min(1).max(65_535).optional().describe("Its port; by default 6514 for TLS and 514 for TCP"),
  transport: z.enum(["tls", "tcp"]).default("tls").describe("tcp is not encrypted"),
  ca: z.string().min(1).max(16_384).optional().describe("PEM certificates to trust instead of public CAs"),
  priority: z.enum(priorities).optional().describe("Only this priority and more severe ones"),
  units: z.array(unitNameSchema).max(64).optional().describe("Only these units; kernel for the kernel log"),
  framing: z
    .enum(["octet-counting", "newline"])
    .optional()
    .describe(
      "How lines are separated; octet-counting by default, newline for servers that expect one message per line",
    ),
  maxLineBytes: z
    .int()
    .min(480)
    .max(65_536)
    .optional()
    .describe("Longer lines are cut; 8000 by default, including the header"),
});
export type ForwardingSettings = z.output<typeof forwardingSettingsSchema>;

/** The port to which nodes connect. */
export function syslogPort({ port, transport }: Pick<ForwardingSettings, "port" | "transport">): number {
  return port ?? (transport === "tls" ? 6514 : 514);
}

const forwardingSchema = z.object({
  /** Null while forwarding is off. */
  settings: z.object(forwardingSettingsSchema.shape).nullable(),
});

export const forwarderStatusSchema = z.object({
  /** `unverified`: the node cannot verify who made the settings. `unknown`: it did not answer. */
  state: z.enum(["off", "connecting", "forwarding", "retrying", "unverified", "unknown"]),
  problem: z.string().max(1_000).nullable(),
  /** Lines sent with these settings since the peer started. */
  sent: z.int().nonnegative(),
  /** Lines that left the journal before they could be sent, in the same period. */
  lost: z.int().nonnegative(),
  lastSentAt: timestampSchema.nullable(),
});
export type ForwarderStatus = z.infer<typeof forwarderStatusSchema>;

export const logForwarding = defineResource({
  ...setting({ verb: "get", resource: "log-forwarding" }, { verb: "update", resource: "log-forwarding" }),
  kind: "log-forwarding",
  noun: "log forwarding",
  page: "logs/forwarding",
  spec: forwardingSettingsSchema.extend({
    host: z
      .string()
      .refine((text) => readHostPort(text) !== undefined, `must be ${HOST_PORT_FORMS}`)
      .describe("The syslog server, as HOST or HOST:PORT"),
  }),
  stored: forwardingSettingsSchema.extend({ host: z.string() }),
  shown: forwardingSchema,
  verbs: ["get", "set", "delete", "history", "undo"],
  names: { delete: "log-forwarding.disable" },
  details: {
    get: { summary: "Show where the nodes send their logs" },
    set: { summary: "Have every node send its journal to a syslog server" },
    delete: { summary: "Stop sending logs to the syslog server" },
  },
});
export const { get: getForwarding, set: setForwarding, delete: disableForwarding } = logForwarding.procedures;

export const listForwarders = procedure({
  name: "log-forwarding.status",
  summary: "Show the state of log forwarding on each node",
  input: z.strictObject({}),
  output: z.object({ items: z.array(forwarderStatusSchema.extend({ id: nodeIdSchema, name: z.string() })) }),
  right: { verb: "get", resource: "log-forwarding" },
  http: { method: "GET", path: "/api/v2/log-forwarding/status" },
});
