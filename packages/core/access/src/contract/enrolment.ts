import { procedure } from "@pi-controller/procedures/contract";
import {
  approvalSchema,
  confirmationSchema,
  joinTokenListSchema,
  joinTokenRequestSchema,
  loginApprovalSchema,
  newJoinTokenSchema,
  nodeIdSchema,
  pendingNodeListSchema,
  pendingNodeLookupSchema,
  pendingNodeSchema,
  revocationRequestSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { confirmedByPassword } from "./confirmation.ts";
import { tokenFields } from "./logins.ts";

const pendingNodes = "/api/v2/pending-nodes";
const joinTokens = "/api/v2/join-tokens";
const node = { id: nodeIdSchema };

export const listPendingNodes = procedure({
  name: "pending-nodes.list",
  summary: "List nodes that are waiting for approval",
  input: z.strictObject({}),
  output: pendingNodeListSchema,
  returns: "The nodes",
  right: { verb: "list", resource: "pending-nodes" },
  errors: [],
  http: { method: "GET", path: pendingNodes },
});

export const lookUpPendingNode = procedure({
  name: "pending-nodes.look-up",
  summary: "Look up a pending node by its address, for networks without multicast",
  input: pendingNodeLookupSchema,
  output: pendingNodeSchema,
  returns: "The node at this address",
  right: { verb: "create", resource: "pending-nodes" },
  changes: "state",
  isUntimed: true,
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "POST", path: pendingNodes },
});

export const approveNode = procedure({
  ...confirmedByPassword,
  name: "pending-nodes.approve",
  summary: "Approve a node with its set-up code",
  announcement: null,
  input: approvalSchema.extend(node),
  output: pendingNodeSchema,
  returns: "The node, which becomes a member in a moment. A name that was taken has a suffix",
  right: { verb: "approve", resource: "pending-nodes", name: "id" },
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "UNAVAILABLE"],
  http: { method: "POST", path: `${pendingNodes}/{id}/approve`, body: approvalSchema },
});

export const approveNodeWithLogin = procedure({
  ...confirmedByPassword,
  name: "pending-nodes.approve-with-login",
  summary: "Approve a node with the user and password that you gave Raspberry Pi Imager",
  announcement: null,
  description: "For cards from a release's image. The password is not sent to the new node.",
  input: loginApprovalSchema.extend(node),
  output: pendingNodeSchema,
  returns: "The node, which becomes a member in a moment. A name that was taken has a suffix",
  right: { verb: "approve", resource: "pending-nodes", name: "id" },
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "UNAVAILABLE"],
  http: { method: "POST", path: `${pendingNodes}/{id}/approve-with-login`, body: loginApprovalSchema },
});

export const listJoinTokens = procedure({
  name: "join-tokens.list",
  summary: "List the join tokens",
  input: z.strictObject({}),
  output: joinTokenListSchema,
  returns: "The tokens, without their secrets",
  right: { verb: "list", resource: "join-tokens" },
  errors: [],
  http: { method: "GET", path: joinTokens },
});

export const createJoinToken = procedure({
  ...confirmedByPassword,
  name: "join-tokens.create",
  summary: "Create a token that lets nodes join automatically",
  announcement: "created a join token",
  input: joinTokenRequestSchema,
  output: newJoinTokenSchema,
  returns: "The token: it is only shown once",
  right: { verb: "create", resource: "join-tokens" },
  errors: ["UNAUTHENTICATED"],
  http: { method: "POST", path: joinTokens, status: 201 },
});

export const revokeJoinToken = procedure({
  ...confirmedByPassword,
  name: "join-tokens.revoke",
  summary: "Revoke a join token: no more nodes can join with it",
  announcement: "revoked a join token",
  input: confirmationSchema.extend(tokenFields),
  output: z.null(),
  returns: "The token is revoked",
  right: { verb: "revoke", resource: "join-tokens", name: "id" },
  errors: ["NOT_FOUND"],
  http: { method: "POST", path: `${joinTokens}/{id}/revoke`, body: confirmationSchema },
});

export const revokeNode = procedure({
  ...confirmedByPassword,
  name: "nodes.revoke",
  summary: "Revoke a node permanently",
  announcement: null,
  description:
    "All its connections are closed. Its devices and rules are removed, until another node replaces it. It leaves its Kubernetes cluster, whose keys stay on a server's disk: rotate the cluster's tokens if it was stolen. To use it again, enrol it again.",
  input: revocationRequestSchema.extend(node),
  output: z.null(),
  returns: "The node is revoked",
  right: { verb: "revoke", resource: "nodes", name: "id" },
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: "/api/v2/nodes/{id}/revoke", body: revocationRequestSchema },
});

export const REPLACE_INSTEAD_OF_LEAVING =
  "Its devices, rules and history are erased. To pass them on to another Pi, do not leave: shut this node down, and run pictl nodes replace.";

export const leaveMesh = procedure({
  ...confirmedByPassword,
  name: "mesh.leave",
  summary: "Make this node leave the mesh and erase its keys",
  description: REPLACE_INSTEAD_OF_LEAVING,
  announcement: null,
  input: confirmationSchema,
  output: z.null(),
  returns: "The node has left the mesh",
  // Leaving is revoking this node.
  right: { verb: "revoke", resource: "nodes" },
  errors: [],
  http: { method: "POST", path: "/api/v2/mesh/leave" },
});
