import { defineResource, setting } from "@pi-controller/procedures/resource";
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

const address = z
  .ipv4("must be an address such as 192.168.1.50")
  .describe("A free IPv4 address of your network");

export const virtualAddress = defineResource({
  ...setting({ verb: "get", resource: "mesh" }, { verb: "update", resource: "mesh" }),
  kind: "mesh-address",
  noun: "virtual address",
  path: "/api/v2/mesh/address",
  page: "mesh",
  spec: z.strictObject({ address }),
  // With the site at which the address was found to be free, unless that is the default site.
  stored: z.object({ address, site: z.string().max(63).optional() }),
  shown: meshAddressSchema,
  verbs: ["get", "set", "delete", "history", "undo"],
  names: { delete: "mesh-address.remove" },
  details: {
    get: { summary: "Show the mesh's virtual IP address, and which node holds it" },
    set: {
      summary: "Give the mesh a virtual IP address that fails over between nodes",
      description:
        "Choose an unused local address that your router does not hand out. The nodes need keepalived. Requires a password login or " +
        "an API token, because every node verifies who set the address.",
    },
  },
});
export const {
  get: getMeshAddress,
  set: setMeshAddress,
  delete: removeMeshAddress,
} = virtualAddress.procedures;
