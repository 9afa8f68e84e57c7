import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, passwordSchema, runIdSchema } from "@pi-controller/schema";
import * as z from "zod";

export const keepMachineInputSchema = z.strictObject({
  id: nodeIdSchema,
  run: runIdSchema.describe("Of the machine that stays this node, as `machines` of the node has it"),
  password: passwordSchema,
});

export const keepMachine = procedure({
  name: "nodes.keep-machine",
  summary: "Decide which of several machines with one identity stays the node",
  description:
    "After a memory card was copied, or a backup restored while the old machine still runs, `machines` of the node lists " +
    "them. Neither drives its pins until this is decided. The others wipe what they know of the mesh, and wait to be set " +
    "up with a new identity.",
  input: keepMachineInputSchema,
  output: z.null(),
  right: { verb: "revoke", resource: "nodes", name: "id" },
  effect: "destructive",
  http: { method: "POST", path: "/api/v1/nodes/{id}/keep-machine" },
});
