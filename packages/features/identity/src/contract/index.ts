import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, passwordSchema, runIdSchema } from "@pi-controller/schema";
import * as z from "zod";

export const keepMachineInputSchema = z.strictObject({
  id: nodeIdSchema,
  run: runIdSchema.describe("The run id of the machine to keep, from the node's `machines`"),
  password: passwordSchema,
});

export const keepMachine = procedure({
  name: "nodes.keep-machine",
  summary: "Choose which of several machines keeps a node's identity",
  description:
    "If a memory card was copied, or a backup was restored while the old machine still runs, the node's `machines` lists " +
    "them. None of them drives its pins until one is chosen. The others erase their data about the mesh, and wait to be set " +
    "up with a new identity.",
  input: keepMachineInputSchema,
  output: z.null(),
  right: { verb: "revoke", resource: "nodes", name: "id" },
  changes: "credentials",
  announcement: "chose the machine that keeps a node's identity",
  effect: "destructive",
  isUntimed: true,
  http: { method: "POST", path: "/api/v2/nodes/{id}/keep-machine" },
});
