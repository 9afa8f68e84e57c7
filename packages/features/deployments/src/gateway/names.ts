/** The request method by which a node passes a call to a node of the cluster that serves it. */
export const CALL_METHOD = "deployments.call";
/** The request method by which a cluster's leader reads a node's counters. */
export const FIGURES_METHOD = "deployments.call-figures";

/** The rights that each action needs. A rule's `names` refer to the class as the URL spells it. */
export const RIGHTS = {
  invoke: { verb: "create", resource: "calls" },
  list: { verb: "list", resource: "objects" },
  get: { verb: "get", resource: "objects" },
  put: { verb: "update", resource: "objects" },
  delete: { verb: "delete", resource: "objects" },
} as const;
