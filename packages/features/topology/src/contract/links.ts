import { procedure } from "@pi-controller/procedures/contract";
import { countSchema, membershipStateSchema, nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

const roundTripMs = z.number().min(0).max(3_600_000);

/** One node's report on its link to another. */
export const linkViewSchema = z.object({
  /** `inbound-only`: the other node has opened a connection, but this one could not. `connecting`: no dial has failed yet. */
  state: z.enum(["connected", "inbound-only", "unreachable", "connecting"]),
  /** Measured by the last keep-alive ping. */
  roundTripMs: roundTripMs.nullable(),
  reason: z.string().max(200).nullable(),
});
export type LinkView = z.infer<typeof linkViewSchema>;

const linkSchema = z.object({
  /** In a one-way link, the node that reaches the other. */
  from: nodeIdSchema,
  to: nodeIdSchema,
  /** `offline`: one of the nodes is down, which explains the failure. */
  state: z.enum(["up", "one-way", "broken", "connecting", "offline"]),
  /** The report of `from`; null if it did not report this link. */
  forward: linkViewSchema.nullable(),
  /** The report of `to`. */
  backward: linkViewSchema.nullable(),
});
export type Link = z.infer<typeof linkSchema>;

const surveyedNodeSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  state: membershipStateSchema,
  /** `not-asked`: no node that answered had a connection to it, or time ran out. */
  report: z.enum(["answered", "no-answer", "not-asked"]),
});
export type SurveyedNode = z.infer<typeof surveyedNodeSchema>;

const linkMapSchema = z.object({
  /** The node that collected the reports. */
  seenFrom: nodeIdSchema,
  measuredAt: timestampSchema,
  /** Whether the mesh is too large to connect every pair. A pair without a link has not tried to connect. */
  isSparse: z.boolean(),
  /** Sorted by name. */
  nodes: z.array(surveyedNodeSchema),
  links: z.array(linkSchema),
});
export type LinkMap = z.infer<typeof linkMapSchema>;

const mayGetTopology = { verb: "get", resource: "topology" } as const;

export const getLinks = procedure({
  name: "topology.links",
  summary: "Show which nodes reach each other, and their round-trip times",
  description: "Each node reports its own connections. The result is reused for a few seconds.",
  input: z.strictObject({ node: nodeIdSchema.optional().describe("Only this node and its links") }),
  output: linkMapSchema,
  right: mayGetTopology,
  http: { method: "GET", path: "/api/v2/topology/links", fromOtherNodes: true },
});

const pairShape = {
  from: nodeIdSchema.describe("The node that measures"),
  to: nodeIdSchema.describe("The node at the other end"),
};

export const probeLink = procedure({
  name: "topology.probe",
  summary: "Check whether one node reaches another now, and how fast",
  description: "It connects the two if necessary, so it works for any pair in a large mesh.",
  input: z.strictObject(pairShape),
  output: z.object({
    ...pairShape,
    state: linkViewSchema.shape.state.exclude(["connecting"]),
    reason: linkViewSchema.shape.reason,
    /** Null if it is unreachable. */
    roundTrip: z.object({ minMs: roundTripMs, medianMs: roundTripMs, maxMs: roundTripMs }).nullable(),
  }),
  right: mayGetTopology,
  at: ({ from }) => from,
  http: { method: "GET", path: "/api/v2/topology/probe" },
});
export type ProbeResult = z.infer<typeof probeLink.output>;

const transferSchema = z.object({
  bytes: z.int().min(0),
  durationMs: z.number().min(0),
  bitsPerSecond: z.number().min(0),
});
export type Transfer = z.infer<typeof transferSchema>;

export const testBandwidth = procedure({
  name: "topology.bandwidth",
  summary: "Measure the bandwidth between two nodes, in both directions",
  description:
    "It measures the encrypted mesh connection. On a small Pi, the CPU limits that, not the network.",
  input: z.strictObject({
    ...pairShape,
    // Both directions have to fit into the 8 s that a request may take.
    durationMs: countSchema(3_000, " of milliseconds")
      .default(2_000)
      .describe("Time limit for each direction"),
    maxBytes: countSchema(2 ** 30, " of bytes")
      .default(2 ** 28)
      .describe("Byte limit for each direction"),
  }),
  output: z.object({
    ...pairShape,
    /** Before the test, on the idle connection. */
    roundTripMs,
    /** From `from` to `to`. */
    forward: transferSchema,
    backward: transferSchema,
  }),
  right: { verb: "create", resource: "bandwidth-tests" },
  changes: "state",
  errors: ["RESOURCE_EXHAUSTED"],
  meanings: { RESOURCE_EXHAUSTED: "One of the nodes is busy with another test" },
  http: { method: "POST", path: "/api/v2/topology/bandwidth-tests" },
});
export type BandwidthTest = z.infer<typeof testBandwidth.input>;
export type BandwidthResult = z.infer<typeof testBandwidth.output>;
