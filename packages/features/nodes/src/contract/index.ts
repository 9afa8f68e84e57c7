import { procedure } from "@pi-controller/procedures/contract";
import {
  eventPageSchema,
  eventQuerySchema,
  meshViewSchema,
  metricsQuerySchema,
  nodeIdSchema,
  nodeMetricsSchema,
  nodePageSchema,
  nodeQuerySchema,
  nodeRegistrationSchema,
  nodeUpdateSchema,
  nodeViewSchema,
  nodeWearSchema,
  timestampSchema,
} from "@pi-controller/schema";
import * as z from "zod";

export * from "./clock.ts";
export * from "./location.ts";
export * from "./naming.ts";
export * from "./replacement.ts";
export * from "./texts.ts";
export * from "./time-zone.ts";

const nodes = "/api/v2/nodes";
const nodeInputSchema = z.strictObject({ id: nodeIdSchema });

export const listNodes = procedure({
  name: "nodes.list",
  summary: "List the nodes that this peer knows, alive or not",
  description:
    "`name` selects the node with exactly that name. If there is none, it matches every name that contains it, for " +
    "compatibility; use `search` for that instead.",
  input: nodeQuerySchema,
  output: nodePageSchema,
  returns: "One page of nodes",
  right: { verb: "list", resource: "nodes" },
  errors: [],
  http: { method: "GET", path: nodes, fromOtherNodes: true },
});

export const registerNode = procedure({
  name: "nodes.register",
  summary: "Add a node by its address",
  description:
    "A peer that answers at the address joins the mesh; otherwise the machine is recorded, to be set up later.",
  input: nodeRegistrationSchema,
  output: nodeViewSchema,
  returns: "The node was added",
  right: { verb: "create", resource: "nodes" },
  changes: "configuration",
  isRevised: true,
  isUntimed: true,
  errors: ["ALREADY_EXISTS", "UNAVAILABLE"],
  http: {
    method: "POST",
    path: nodes,
    status: 201,
    otherwise: {
      status: 200,
      returns: "The node was already known",
      applies: (_node, { isNew }) => isNew === false,
    },
    isLocated: true,
  },
});

export const getNode = procedure({
  name: "nodes.get",
  summary: "Show one node",
  description:
    "The entity tag changes whenever any field does. In the `If-Match` header of a PUT, only the fields that a PUT can " +
    "change are compared, so a new temperature is not a conflict.",
  input: nodeInputSchema,
  output: nodeViewSchema,
  returns: "The node",
  right: { verb: "get", resource: "nodes", name: "id" },
  isRevised: true,
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${nodes}/{id}`, isConditional: true },
});

export const updateNode = procedure({
  name: "nodes.update",
  summary: "Change the name or the labels of a node",
  description: "Omitted fields keep their values. It needs a login that can sign, so not a JWT.",
  input: z.strictObject({ ...nodeInputSchema.shape, ...nodeUpdateSchema.shape }),
  output: nodeViewSchema,
  returns: "The changed node",
  right: { verb: "update", resource: "nodes", name: "id" },
  changes: "configuration",
  isRevised: true,
  isUntimed: true,
  errors: ["NOT_FOUND", "ALREADY_EXISTS", "FAILED_PRECONDITION"],
  http: { method: "PATCH", path: `${nodes}/{id}`, body: nodeUpdateSchema },
});

export const removeNode = procedure({
  name: "nodes.remove",
  summary: "Remove a node from the list, even if it is down",
  input: nodeInputSchema,
  output: z.null(),
  returns: "The node is removed",
  right: { verb: "delete", resource: "nodes", name: "id" },
  changes: "configuration",
  isRevised: true,
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "DELETE", path: `${nodes}/{id}` },
});

export const getNodeMetrics = procedure({
  name: "nodes.metrics",
  summary: "Show a node's latest metrics and a short history",
  input: z.strictObject({ ...nodeInputSchema.shape, ...metricsQuerySchema.shape }),
  output: nodeMetricsSchema,
  returns: "The metrics",
  right: { verb: "get", resource: "metrics", name: "id" },
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${nodes}/{id}/metrics` },
});

export const getNodeTime = procedure({
  name: "nodes.time",
  summary: "Show the time on a node's clock",
  input: nodeInputSchema,
  output: z.object({ node: nodeIdSchema, time: timestampSchema }),
  right: { verb: "get", resource: "nodes", name: "id" },
  at: ({ id }) => id,
  http: { method: "GET", path: `${nodes}/{id}/time` },
});

export const getNodeWear = procedure({
  name: "nodes.wear",
  summary: "Show the daily writes to a node's disk, and its estimated lifetime",
  input: nodeInputSchema,
  output: nodeWearSchema,
  right: { verb: "get", resource: "metrics", name: "id" },
  at: ({ id }) => id,
  http: { method: "GET", path: `${nodes}/{id}/wear` },
});

export const getMesh = procedure({
  name: "mesh.get",
  summary: "Show this peer's view of the mesh",
  input: z.strictObject({}),
  output: meshViewSchema,
  returns: "This peer's view",
  right: { verb: "get", resource: "mesh" },
  errors: [],
  http: { method: "GET", path: "/api/v2/mesh" },
});

export const listEvents = procedure({
  name: "events.list",
  summary: "List events, newest first, or follow them over a WebSocket",
  description:
    "With a WebSocket handshake, the server sends EventStreamMessage texts: `hello`, then the events after " +
    "`after` (a sequence number of the log that `log` names), then each new one. It takes the filters " +
    "`type`, `node`, `cluster` and `correlationId`; close codes say why it ends. If `type` names " +
    "`gpio.state.changed`, it also sends the changes of pins, which are not in the log. " +
    "Events that the node had missed and fetched later are listed, but never streamed. " +
    "The table of pictl is in reverse order, with the newest event last.",
  input: eventQuerySchema,
  output: eventPageSchema,
  returns: "One page of events",
  right: { verb: "list", resource: "events" },
  errors: [],
  http: { method: "GET", path: "/api/v2/events" },
});
