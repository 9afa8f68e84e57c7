import { procedure } from "@pi-controller/procedures/contract";
import { auditPageSchema, auditQuerySchema, inventorySchema } from "@pi-controller/schema";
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
  http: { method: "GET", path: "/api/v1/audit" },
});

export const getInventory = procedure({
  name: "inventory.get",
  summary: "List all entry points of this peer, and the rights that they need",
  input: z.strictObject({}),
  output: inventorySchema,
  returns: "The inventory",
  right: { verb: "get", resource: "inventory" },
  errors: [],
  http: { method: "GET", path: "/api/v1/inventory" },
});
