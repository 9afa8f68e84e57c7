import { savedAppSchema } from "../registry/saved-app.ts";

const { isStopped, nodeIds } = savedAppSchema.shape;

/** An app in a backup. Releases up to 0.3.0 saved neither its state nor the ids of its nodes. */
export const storedAppSchema = savedAppSchema.extend({
  nodeIds: nodeIds.default([]),
  isStopped: isStopped.default(false),
});
