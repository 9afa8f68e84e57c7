import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

export const meshAddressSchema = z.object({
  /** Null while there is none. */
  address: z.ipv4().nullable(),
  nodes: z.array(
    z.object({
      id: nodeIdSchema,
      name: z.string(),
      /** `has-it`: the address leads there. `ready`: it would take over. `off`: it does not take part; `problem` says why. */
      state: z.enum(["has-it", "ready", "off", "unknown"]),
      problem: z.string().nullable(),
      /** Whether the node's machine is simulated: it never answers at the address. */
      simulated: z.boolean().default(false),
    }),
  ),
});
export type MeshAddress = z.infer<typeof meshAddressSchema>;

const http = { path: "/api/v1/mesh/address" } as const;

export const getMeshAddress = procedure({
  name: "mesh-address.get",
  summary: "Show the virtual address of the mesh, and which node has it",
  input: z.strictObject({}),
  output: meshAddressSchema,
  right: { verb: "get", resource: "mesh" },
  http: { method: "GET", ...http },
});

export const setMeshAddress = procedure({
  name: "mesh-address.set",
  summary: "Give the mesh a virtual address, at which a node that is on answers",
  description:
    "A free address of the local network that the router gives to nobody else. Nodes need keepalived for it. Takes a login " +
    "with a password or an API token, as all nodes check who has set it.",
  input: z.strictObject({
    address: z
      .ipv4("must be an address such as 192.168.1.50")
      .describe("A free IPv4 address of your network"),
  }),
  output: meshAddressSchema,
  right: { verb: "update", resource: "mesh" },
  http: { method: "PUT", ...http },
});

export const removeMeshAddress = procedure({
  name: "mesh-address.remove",
  summary: "Take the virtual address from the mesh",
  input: z.strictObject({}),
  output: z.null(),
  right: { verb: "update", resource: "mesh" },
  effect: "write",
  http: { method: "DELETE", ...http },
});
