import * as z from "zod";
import { boardSchema } from "./board.ts";
import { eventGapSchema, eventSchema } from "./event.ts";
import { nodeMachineSchema } from "./identity-api.ts";
import { membershipSchema, membershipStateSchema } from "./membership.ts";
import { metricsSampleSchema } from "./metrics.ts";
import { nodeKindSchema, nodeRecordSchema } from "./node.ts";
import {
  displayNameSchema,
  multiaddrTextSchema,
  nodeIdSchema,
  nodeNameSchema,
  timestampSchema,
  typedLabelsSchema,
} from "./primitives.ts";

/**
 * A value that another node owns. When that node is unreachable or the value is stale, `status` is `unknown` and
 * `value` is null. `lastValue` always holds the last value received.
 */
export const remoteValueSchema = <Value extends z.ZodType>(value: Value) =>
  z.object({
    status: z.enum(["current", "unknown"]),
    /** When the owner measured the value, by its own clock. Null if no value was ever received. */
    asOf: timestampSchema.nullable(),
    /** The time since this peer received the value, by this peer's clock. */
    ageMs: z.number().nonnegative().nullable(),
    membership: membershipStateSchema,
    value: value.nullable(),
    lastValue: value.nullable(),
  });

/** A node as the API shows it. */
export const nodeViewSchema = z.object({
  ...nodeRecordSchema.shape,
  kind: nodeKindSchema,
  /** A free-form name such as `Küche oben`. Omitted if it equals `name`. */
  displayName: z.string().optional(),
  /** Label values as they were entered, such as `Küche oben`, where they differ from `labels`. */
  labelTexts: z.record(z.string(), z.string()).optional(),
  /** True for the node that served the request. */
  self: z.boolean(),
  /** Whether it is alive, as the serving node sees it. */
  membership: membershipSchema,
  /** When this peer last heard from the node, or null if it never did. For the peer itself, the current time. */
  lastSeen: timestampSchema.nullable(),
  /** Where other nodes connect to it, as multiaddrs. */
  addresses: z.array(multiaddrTextSchema),
  /** For a `remote` node, the one at which the serving node reaches it comes first. */
  apiUrls: z.array(z.string()),
  /** True if it is at another site than the serving node, judged by its label `site` or a slow link. Otherwise omitted. */
  remote: z.boolean().optional(),
  /** The release that it runs; null if that is not known. */
  version: z.string().nullable(),
  /**
   * Whether a TPM protects the node's private keys, so that its card works in no other machine. Omitted without a
   * TPM.
   */
  keysInTpm: z.boolean().optional(),
  /** Explains a planned absence, such as `restarting`; `pictl` and the web UI show it instead of the membership state. */
  activity: z.string().optional(),
  /** Its hardware; null if that is not known. */
  board: boardSchema.nullable(),
  /** Its latest load, memory and temperature. */
  metrics: remoteValueSchema(metricsSampleSchema),
  /** How far the node's clock is behind the mesh time; negative if it is ahead. Omitted if it is correct or unknown. */
  clockBehindByMs: z.number().optional(),
  /**
   * The machines that share this node's identity, for example after its card was copied. Omitted if there is only
   * one.
   */
  machines: z.array(nodeMachineSchema).optional(),
});
export type NodeView = z.infer<typeof nodeViewSchema>;

export const pageSchema = <Item extends z.ZodType>(item: Item) =>
  z.object({
    items: z.array(item),
    /** The number of matches across all pages. */
    total: z.int().nonnegative(),
    /** Pass this as `cursor` to get the next page. Null on the last page. */
    nextCursor: z.string().nullable(),
  });
export const nodePageSchema = pageSchema(nodeViewSchema);
export type NodePage = z.infer<typeof nodePageSchema>;

export const nodeSortFields = [
  "name",
  "state",
  "createdAt",
  "lastSeen",
  "temperature",
  "cpu",
  "memory",
] as const;

const pageQuery = {
  limit: z.coerce.number().int().min(1).max(500).default(100).describe("Maximum number of entries"),
  cursor: z.string().max(256).optional().describe("Continue after the page that returned this nextCursor"),
};

/** Query of `GET /api/v2/nodes`. */
export const nodeQuerySchema = z.strictObject({
  ...pageQuery,
  state: z
    .string()
    .transform((text) => text.split(","))
    .pipe(z.array(membershipStateSchema))
    .optional()
    .describe("Only nodes in these states, such as alive or suspect,dead"),
  kind: nodeKindSchema.optional().describe("Only nodes that run a peer, or only those registered by hand"),
  name: z.string().max(63).optional().describe("Name of the node"),
  search: z.string().max(63).optional().describe("Only nodes with this text in their name, ignoring case"),
  label: z
    .string()
    .max(1024)
    .optional()
    .describe("Only nodes with these labels: KEY=VALUE or KEY, separated by commas"),
  sort: z
    .string()
    .regex(
      new RegExp(`^-?(${nodeSortFields.join("|")})$`),
      `must be one of ${nodeSortFields.join(", ")}, with - in front for descending order`,
    )
    .default("name")
    .describe("Field to sort by, with - in front for descending order"),
});
export type NodeQuery = z.infer<typeof nodeQuerySchema>;

/** Body of `POST /api/v2/nodes`. If a peer answers at the address, it joins. Otherwise the machine is only recorded. */
export const nodeRegistrationSchema = z.strictObject({
  address: z
    .string()
    .min(1)
    .max(512)
    .regex(/^(\/[a-z0-9]+\/\S+|[A-Za-z0-9.:[\]-]+)$/, "must be a host name, an IP address or a multiaddr")
    .describe("Host name, IP address or multiaddr of the machine"),
  name: nodeNameSchema.optional().describe("Name of the node"),
  labels: typedLabelsSchema.optional().describe("Labels of the node"),
  macAddress: nodeRecordSchema.shape.macAddress.describe("MAC address of the machine"),
});
export type NodeRegistration = z.infer<typeof nodeRegistrationSchema>;

/** Body of `PATCH /api/v2/nodes/{id}`. Omitted fields are unchanged. */
export const nodeUpdateSchema = z
  .strictObject({
    name: nodeNameSchema.optional().describe("Name of the node"),
    /** Null removes it. */
    displayName: displayNameSchema
      .nullable()
      .optional()
      .describe("Name to show to people; may have any characters"),
    labels: typedLabelsSchema.optional().describe("Labels of the node"),
  })
  .refine((update) => Object.keys(update).length > 0, "must contain name, displayName or labels");
export type NodeUpdate = z.infer<typeof nodeUpdateSchema>;

/** Response of `GET /api/v2/nodes/{id}/metrics`. */
export const nodeMetricsSchema = z.object({
  node: nodeIdSchema,
  last: remoteValueSchema(metricsSampleSchema),
  /** Oldest first. Limited by the query and by the samples that this peer still has. */
  history: z.array(metricsSampleSchema),
});
export type NodeMetrics = z.infer<typeof nodeMetricsSchema>;

export const metricsQuerySchema = z.strictObject({
  since: timestampSchema.optional().describe("Only entries after this time"),
  limit: z.coerce.number().int().min(0).max(2000).default(360).describe("Maximum number of entries"),
});

const eventFilter = {
  type: z
    .string()
    .max(1024)
    .optional()
    .describe("Event types, separated by commas; cluster.node.* matches by prefix"),
  node: nodeIdSchema.optional().describe("Only the events of this node"),
  cluster: z.string().min(1).max(63).optional().describe("Only the events of this Kubernetes cluster"),
  correlationId: z
    .string()
    .max(64)
    .optional()
    .describe("Only entries caused by the request with this correlation id"),
};

/** Query of `GET /api/v2/events`: newest first. */
export const eventQuerySchema = z.strictObject({
  ...pageQuery,
  ...eventFilter,
  since: timestampSchema.optional().describe("Only entries after this time"),
  until: timestampSchema.optional().describe("Only entries before this time"),
});
export type EventQuery = z.infer<typeof eventQuerySchema>;

/** Query of the WebSocket on `/api/v2/events`. */
export const eventStreamQuerySchema = z.strictObject({
  ...eventFilter,
  /** The last sequence number that the client received. Later events are replayed first. */
  after: z.coerce.number().int().nonnegative().optional(),
  /** The log that `after` refers to, from the `hello` message. */
  log: z.string().max(64).optional(),
  since: timestampSchema
    .optional()
    .describe(
      "Without a position in this node's log, first replay its last 1,000 events, as far back as this time. Send the `time` of your first `hello`, and skip the ids that you know",
    ),
});
export type EventStreamQuery = z.infer<typeof eventStreamQuerySchema>;

export const eventPageSchema = z.object({
  items: z.array(eventSchema),
  nextCursor: z.string().nullable(),
  gaps: z
    .array(eventGapSchema)
    .optional()
    .describe(
      "The events that the answering node knows it lacks between `since` and `until`, whatever the other filters; absent if there are none",
    ),
});
export type EventPage = z.infer<typeof eventPageSchema>;

/**
 * A message of the event stream. `sequence` numbers this peer's log in order of arrival, so that a client that
 * resumes does not miss an event that arrived late.
 */
export const eventStreamMessageSchema = z.discriminatedUnion("kind", [
  z.object({
    kind: z.literal("hello"),
    node: nodeIdSchema,
    /** Identifies the log. Sequence numbers are only valid within one log. */
    log: z.string(),
    /** The newest sequence number in the log, or the one after which a replay by `since` begins. */
    sequence: z.int(),
    /** By the node's clock. To resume at another node, send the first one as `since`. */
    time: timestampSchema.optional(),
    /** True if events after `after` have been deleted, or if `after` refers to another log. */
    gap: z.boolean(),
  }),
  z.object({
    kind: z.literal("event"),
    sequence: z.int(),
    event: eventSchema,
    /** Set for a pin's change, which is not in the log. `sequence` then repeats the position that the stream has reached. */
    transient: z.boolean().optional(),
  }),
  /** The client is too slow, and this many events were skipped. With `node`, they were changes of that node's pins. */
  z.object({ kind: z.literal("dropped"), count: z.int(), node: nodeIdSchema.optional() }),
  /**
   * Sent on an idle stream, because browsers cannot see WebSocket pings. All matching events up to `sequence` have
   * been sent, so a client can resume from there.
   */
  z.object({ kind: z.literal("heartbeat"), sequence: z.int() }),
]);
export type EventStreamMessage = z.infer<typeof eventStreamMessageSchema>;

/** A message of an event stream that includes `gpio.state.changed`. */
export const pinEventStreamMessageSchema = z.discriminatedUnion("kind", [
  ...eventStreamMessageSchema.options,
  /** A node's pins cannot be followed at the moment (true), or are followed again (false). */
  z.object({
    kind: z.literal("interrupted"),
    node: nodeIdSchema,
    interrupted: z.boolean(),
    reason: z.string(),
  }),
]);
export type PinEventStreamMessage = z.infer<typeof pinEventStreamMessageSchema>;

/** Response of `GET /healthz` (with status 503 when not `live`) and of `GET /readyz` (when not `ready`). */
export const healthSchema = z.object({
  /** False if the peer needs a restart. */
  live: z.boolean(),
  /** False while the peer starts or stops, or cannot do its work. */
  ready: z.boolean(),
  checks: z.array(
    z.object({
      name: z.string(),
      ok: z.boolean(),
      /** The result of the check, for people. */
      detail: z.string(),
    }),
  ),
});
export type Health = z.infer<typeof healthSchema>;

/** Response of `GET /api/v2/mesh`: how the mesh looks from this peer. */
export const meshViewSchema = z.object({
  node: nodeIdSchema,
  name: nodeNameSchema,
  version: z.string(),
  bootEpoch: z.int(),
  startedAt: timestampSchema,
  asOf: timestampSchema,
  addresses: z.array(multiaddrTextSchema),
  counts: z.record(membershipStateSchema, z.int()),
  /** Set while several known members are unreachable at once. */
  partition: z.object({ since: timestampSchema, unreachable: z.array(nodeIdSchema) }).nullable(),
  /**
   * Members that do not recognize this node as a member. It must leave the mesh and be added again. Omitted if empty.
   */
  unknownTo: z.array(z.string()).optional(),
  connections: z.array(
    z.object({
      node: nodeIdSchema,
      address: z.string(),
      direction: z.enum(["inbound", "outbound"]),
      roundTripMs: z.number().nullable(),
      openedAt: timestampSchema,
    }),
  ),
  discovery: z.array(
    z.object({
      interface: z.string(),
      address: z.string(),
      status: z.enum(["active", "failed"]),
      reason: z.string(),
    }),
  ),
  document: z.object({
    /** The size of the mesh document on this peer's disk. */
    meshBytes: z.int(),
    /** The total size of the node documents. */
    nodeBytes: z.int(),
    documents: z.int(),
    /** Whether this peer has synchronized with another one since it started. */
    synced: z.boolean(),
    /** Why writes currently fail, such as a full disk. Null if they succeed. */
    refusal: z.string().nullable(),
    /** Whether writes are refused because the disk is full. */
    isFull: z.boolean().optional(),
  }),
  localHealth: z.int(),
  /** Which of apps, devices, flags, jobs and rules the mesh has. Only schedules and services count as jobs. */
  featuresInUse: z.array(z.string()).optional(),
});
export type MeshView = z.infer<typeof meshViewSchema>;
