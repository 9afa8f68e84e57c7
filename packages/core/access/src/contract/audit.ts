import { procedure } from "@pi-controller/procedures/contract";
import {
  auditPageSchema,
  auditQuerySchema,
  auditRecordSchema,
  inventorySchema,
  nodeIdSchema,
  unansweredNodeSchema,
} from "@pi-controller/schema";
import * as z from "zod";

export const listAuditRecords = procedure({
  name: "audit.list",
  summary: "List the audit log of this node or another one, newest first",
  input: auditQuerySchema,
  output: auditPageSchema,
  returns: "One page of records",
  right: { verb: "list", resource: "audit" },
  at: ({ node }) => node,
  isUntimed: true,
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "GET", path: "/api/v2/audit" },
});

const meshAuditQuerySchema = auditQuerySchema.omit({ node: true }).extend({
  cursor: z.string().max(8_192).optional().describe("Continue after the page that returned this nextCursor"),
});
export type MeshAuditQuery = z.infer<typeof meshAuditQuerySchema>;

const meshAuditPageSchema = z.object({
  items: z.array(auditRecordSchema),
  nextCursor: z.string().nullable(),
  /** The nodes whose records are missing. */
  unanswered: z.array(unansweredNodeSchema),
  /** The nodes that have found their log changed or damaged. */
  brokenChains: z.array(z.object({ node: nodeIdSchema, name: z.string(), detail: z.string() })),
});
export type MeshAuditPage = z.infer<typeof meshAuditPageSchema>;

export const listMeshAuditRecords = procedure({
  name: "audit.list-all",
  summary: "List the audit logs of all nodes together, newest first",
  input: meshAuditQuerySchema,
  output: meshAuditPageSchema,
  returns: "One page of records, and the nodes that did not answer",
  right: { verb: "list", resource: "audit" },
  isUntimed: true,
  http: { method: "GET", path: "/api/v2/audit/all" },
});

/** Why a page of all nodes' records is incomplete or doubtful, as sentences. */
export function meshAuditWarnings({ brokenChains, unanswered }: MeshAuditPage): string[] {
  const missing = unanswered.map(({ name, reason }) => (reason === "refused" ? `${name} (refused)` : name));
  return [
    ...(missing.length === 0 ? [] : [`Not listed, for lack of an answer: ${missing.join(", ")}.`]),
    ...brokenChains.map(({ detail, name }) => `The chain of ${name} is broken. ${detail}`),
  ];
}

export const getInventory = procedure({
  name: "inventory.get",
  summary: "List all entry points of this peer, and the rights that they need",
  input: z.strictObject({}),
  output: inventorySchema,
  returns: "The inventory",
  right: { verb: "get", resource: "inventory" },
  errors: [],
  http: { method: "GET", path: "/api/v2/inventory" },
});
