import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

export const meshAddressSchema = z.object({
  /** Null if no address is set. */
  address: z.ipv4().nullable(),
  nodes: z.array(
    z.object({
      id: nodeIdSchema,
      name: z.string(),
      /** `has-it`: the node holds the address. `ready`: it is on standby. `off`: it does not take part, and `problem` says why. */
      state: z.enum(["has-it", "ready", "off", "unknown"]),
      problem: z.string().nullable(),
      /** Whether the node's machine is simulated: it never answers at the address. */
      simulated: z.boolean().default(false),
    }),
  ),
});
export type MeshAddress = z.infer<typeof meshAddressSchema>;

const http = { path: "/api/v2/mesh/address" } as const;

export const getMeshAddress = procedure({
  name: "mesh-address.get",
  summary: "Show the mesh's virtual IP address, and which node holds it",
  input: z.strictObject({}),
  output: meshAddressSchema,
  right: { verb: "get", resource: "mesh" },
  isRevised: true,
  http: { method: "GET", ...http },
});

export const setMeshAddress = procedure({
  name: "mesh-address.set",
  summary: "Give the mesh a virtual IP address that fails over between nodes",
  description:
    "Choose an unused local address that your router does not hand out. The nodes need keepalived. Requires a password login or " +
    "an API token, because every node verifies who set the address.",
  input: z.strictObject({
    address: z
      .ipv4("must be an address such as 192.168.1.50")
      .describe("A free IPv4 address of your network"),
  }),
  output: meshAddressSchema,
  right: { verb: "update", resource: "mesh" },
  changes: "configuration",
  isRevised: true,
  http: { method: "PUT", ...http },
});

export const removeMeshAddress = procedure({
  name: "mesh-address.remove",
  summary: "Remove the mesh's virtual IP address",
  input: z.strictObject({}),
  output: z.null(),
  right: { verb: "update", resource: "mesh" },
  changes: "configuration",
  effect: "write",
  isRevised: true,
  http: { method: "DELETE", ...http },
});
