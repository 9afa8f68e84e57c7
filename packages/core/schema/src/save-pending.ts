// For pictl and the web UI, which show a pending change as such. Safe to import in a browser.
import { MeshError } from "./mesh-error.ts";

const FIELD = "allowPending";

/** The details of a refusal because a node is down. */
export const NODE_DOWN = { reason: "NODE_DOWN", manual: "concepts/failures" } as const;

/** The details of a refusal that has changed nothing, and that `allowPending` would avoid. */
export const NEEDS_PENDING = {
  ...NODE_DOWN,
  fields: [{ field: FIELD, message: "is required while a node is down" }],
};

/** Whether an error has the details `NEEDS_PENDING`. */
export function needsPending(error: unknown): boolean {
  return (
    error instanceof MeshError &&
    error.code === "UNAVAILABLE" &&
    error.details.fields?.some(({ field }) => field === FIELD) === true
  );
}

/**
 * Saves or deletes something even if one of its nodes is down. The first attempt goes without the field, so that a node which
 * is up and refuses, as on a full disk, gives its error instead of a pending change.
 */
export async function savePending<Result>(
  save: (field: { readonly allowPending?: true }) => Promise<Result>,
): Promise<Result> {
  try {
    return await save({});
  } catch (error) {
    if (!needsPending(error)) throw error;
    return save({ [FIELD]: true });
  }
}

/** For a failed look at whether a change is pending. Making a change needs no right to read. @returns the lines to show */
export function uncheckedPending(error: unknown): readonly string[] {
  if (!(error instanceof MeshError)) throw error;
  return error.code === "PERMISSION_DENIED"
    ? []
    : [`Could not check whether the change is pending: ${error.message}`];
}
