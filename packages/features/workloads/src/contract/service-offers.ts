import { procedure } from "@pi-controller/procedures/contract";
import { defineResource } from "@pi-controller/procedures/resource";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { clusterSchema, dnsLabelSchema } from "./names.ts";

/** Offers from and to one cluster. Its leader's report on them has to fit into one record. */
export const MAX_OFFERS_PER_CLUSTER = 32;
/** Ports that one cluster offers in all. Each is a rule in its nodes' firewalls. */
export const MAX_OFFERED_PORTS = 100;

export const serviceNameSchema = z
  .string()
  .regex(
    /^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/,
    "must be 1 to 63 lower-case letters, digits and hyphens, starting with a letter",
  );

const offerIdentity = z.strictObject({
  cluster: clusterSchema.describe("The cluster that has the Service"),
  namespace: dnsLabelSchema.describe("The Service's namespace"),
  service: serviceNameSchema.describe("The Service's name"),
  to: clusterSchema.describe("The cluster whose pods will call it"),
});

export const offerRequestSchema = offerIdentity.extend({
  toNamespace: dnsLabelSchema.optional().describe("Its namespace in that cluster (default: the same)"),
  toName: serviceNameSchema.optional().describe("Its name in that cluster (default: the same)"),
  network: z
    .cidrv4("must be an IPv4 range such as 100.64.0.0/10")
    .optional()
    .describe("Use only the nodes' addresses in this range, such as a VPN's (default: chosen for each node)"),
});
export type OfferRequest = z.infer<typeof offerRequestSchema>;

const sideSchema = z.object({
  uid: z.string().max(64),
  /** The public key with which that cluster signs its reports, in base64url. */
  reportKey: z.string().max(64),
});

const storedOfferSchema = z.object({
  ...offerRequestSchema.shape,
  /** Binds it to the two clusters as they were when it was saved. Older backups lack it. */
  sides: z.object({ source: sideSchema, target: sideSchema }).optional(),
});
export type StoredOffer = z.infer<typeof storedOfferSchema>;

export const offerStateSchema = z.enum(["working", "pending", "failing", "unknown"]);

const serviceOfferSchema = z.object({
  cluster: z.string(),
  namespace: z.string(),
  service: z.string(),
  to: z.string(),
  toNamespace: z.string(),
  toName: z.string(),
  network: z.string().nullable(),
  /** The name under which pods in `to` reach the Service. */
  host: z.string(),
  state: offerStateSchema,
  /** Why it does not work, or what to know although it does. */
  message: z.string().nullable(),
  /** Pods use `port`. The source cluster's nodes serve it at `nodePort`. */
  ports: z.array(
    z.object({ name: z.string().nullable(), protocol: z.string(), port: z.int(), nodePort: z.int() }),
  ),
  /** The addresses of the source cluster's nodes that get the traffic. */
  addresses: z.array(z.string()),
  updatedAt: timestampSchema,
  updatedBy: z.string(),
});
export type ServiceOffer = z.infer<typeof serviceOfferSchema>;

const path = "/api/v2/clusters/{cluster}/namespaces/{namespace}/services/{service}/offers/{to}";

export const listServiceOffers = procedure({
  name: "service-offers.list",
  summary: "List the Services that clusters offer each other, and whether they work",
  input: z.strictObject({
    cluster: clusterSchema.optional().describe("Only offers from or to this cluster"),
  }),
  output: z.object({ items: z.array(serviceOfferSchema) }),
  right: { verb: "list", resource: "service-offers" },
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: "/api/v2/service-offers" },
});

export const serviceOffers = defineResource({
  kind: "service-offers",
  noun: "offer",
  limit: 1_000,
  key: ["cluster", "namespace", "service", "to"],
  spec: offerRequestSchema,
  stored: storedOfferSchema,
  shown: serviceOfferSchema,
  page: "clusters",
  rights: {
    get: { verb: "list", resource: "service-offers" },
    save: { verb: "update", resource: "service-offers", name: "cluster" },
    delete: { verb: "delete", resource: "service-offers", name: "cluster" },
  },
  verbs: ["get", "set", "delete", "history", "undo"],
  details: {
    get: { summary: "Show an offer of a Service, and whether it works", http: { path } },
    set: {
      summary: "Let the pods of another cluster call a Service by name",
      description:
        "Opens a node port for each of the Service's ports, which only the two clusters can reach. It needs the right for both clusters, and both must be running.",
      errors: ["NOT_FOUND", "ALREADY_EXISTS", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED", "UNAVAILABLE"],
      http: { path },
    },
    delete: {
      summary: "Stop offering a Service in another cluster",
      description: "The Service itself stays. A cluster that is down removes its part when it is back.",
      effect: "write",
      http: { path },
    },
    history: { http: { path: `${path}/history` } },
    undo: { http: { path: `${path}/undo` } },
  },
});
export const {
  get: getServiceOffer,
  set: setServiceOffer,
  delete: deleteServiceOffer,
  history: getServiceOfferHistory,
  undo: undoServiceOffer,
} = serviceOffers.procedures;
