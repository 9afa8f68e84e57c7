import { batchSchema, pollSchema, procedure } from "@pi-controller/procedures/contract";
import { countSchema, labelsSchema, membershipStateSchema, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

export * from "./links.ts";

/** The label that sets a node's weight in the ring. */
export const WEIGHT_LABEL = "ring-weight";
/** The flag that sets the ring's replication factor. */
export const REPLICAS_FLAG = "ring.replicas";

export const replicasSchema = countSchema(16);

const ringMemberSchema = z.object({ id: nodeIdSchema, weight: z.number(), virtualNodes: z.int() });
export type RingMember = z.infer<typeof ringMemberSchema>;

/** Everything that a program needs to compute the ring itself. */
export const ringSchema = z.object({
  /** A hash of the members and the replication factor. Rings with the same version give the same answers. */
  version: z.string(),
  replicas: z.int(),
  /** Sorted by id. */
  members: z.array(ringMemberSchema),
  /** Invalid settings, for which the default applies. */
  problems: z.array(z.string()),
});
export type RingLayout = z.infer<typeof ringSchema>;

const nodeSummaryShape = { id: nodeIdSchema, name: z.string(), state: membershipStateSchema };

export const sectionSchemas = {
  nodes: z.array(z.object({ ...nodeSummaryShape, labels: labelsSchema, apiUrls: z.array(z.string()) })),
  ring: ringSchema,
  locks: z.array(z.object({ name: z.string(), holder: z.string(), token: z.int() })),
  flags: z.array(
    z.object({
      name: z.string(),
      type: z.string(),
      value: z.unknown(),
      overrides: z.array(
        z.object({ node: nodeIdSchema.optional(), labels: z.string().optional(), value: z.unknown() }),
      ),
      revision: z.int(),
    }),
  ),
};

/** A section is null if the user may not list what is in it, or if it is unknown. */
const sectionsSchema = z.object({
  nodes: sectionSchemas.nodes.nullable(),
  ring: sectionSchemas.ring.nullable(),
  locks: sectionSchemas.locks.nullable(),
  flags: sectionSchemas.flags.nullable(),
  unknown: z
    .array(z.string())
    .describe("The sections that this node cannot determine now, such as locks without a majority of voters"),
});
export type Sections = z.infer<typeof sectionsSchema>;

/** A hash of all sections. It has no order: compare it for equality only. */
const version = z.string();

export const topologySchema = z.object({ version, ...sectionsSchema.shape });
export type Topology = z.infer<typeof topologySchema>;

/** The new version, and the sections that have changed. Each replaces the whole section. */
export const topologyChangeSchema = z.object({ version, ...sectionsSchema.partial().shape });
export type TopologyChange = z.infer<typeof topologyChangeSchema>;

const ringQuerySchema = z.strictObject({
  labels: z
    .string()
    .min(1)
    .max(1_024)
    .optional()
    .describe("Only nodes with these labels, such as role=cache"),
  replicas: replicasSchema.optional().describe("Override the mesh's replication factor"),
});
export type RingQuery = z.infer<typeof ringQuerySchema>;

/** The ring shows only nodes, so it needs the right to list them. */
const mayListNodes = { verb: "list", resource: "nodes" } as const;

export const getRing = procedure({
  name: "ring.get",
  summary: "Show the hash ring: its members, their weights and their shares of the keys",
  input: ringQuerySchema,
  output: ringSchema.extend({
    members: z.array(
      z.object({
        ...nodeSummaryShape,
        ...ringMemberSchema.shape,
        /** The fraction of all keys for which it is the first owner. */
        share: z.number(),
      }),
    ),
  }),
  right: mayListNodes,
  http: { method: "GET", path: "/api/v2/ring" },
});

export const lookUpKey = procedure({
  name: "ring.lookup",
  summary: "Find the nodes that own a key",
  description: "Nodes that are down stay in the ring. To fail over, use the first owner that is alive.",
  input: z.strictObject({
    key: z.string().min(1).max(1_024).describe("Any text, such as the name of a sensor"),
    ...ringQuerySchema.shape,
  }),
  output: z.object({
    /** The ring's version. */
    version: z.string(),
    /** In order of preference. There are fewer than the replication factor if the ring has fewer members. */
    owners: z.array(z.object(nodeSummaryShape)),
  }),
  right: mayListNodes,
  http: { method: "GET", path: "/api/v2/ring/owners" },
});

export const getTopology = procedure({
  name: "topology.get",
  summary: "Show a snapshot of nodes, ring, locks and flags",
  input: z.strictObject({}),
  output: topologySchema,
  right: { verb: "get", resource: "topology" },
  isRevised: true,
  http: { method: "GET", path: "/api/v2/topology", isConditional: true },
});

export const watchTopology = procedure({
  name: "topology.watch",
  summary: "Watch nodes, ring, locks and flags",
  description: "It sends the whole snapshot at once, and after that each section that changes.",
  input: pollSchema,
  output: batchSchema(topologyChangeSchema),
  right: { verb: "watch", resource: "topology" },
  yields: true,
  http: { method: "GET", path: "/api/v2/topology/changes" },
});
