// For pictl and the web UI, which show a pending change as such. Safe to import in a browser.
import { MeshError } from "@pi-controller/schema";

const FIELD = "allowPending";

/** Saves or deletes a rule even if one of its nodes is down. Release 0.3.0 refuses the field, and is asked again without it. */
export async function savePending<Result>(
  save: (field: { readonly allowPending?: true }) => Promise<Result>,
): Promise<Result> {
  try {
    return await save({ [FIELD]: true });
  } catch (error) {
    const isUnknown =
      error instanceof MeshError && error.details.fields?.some(({ field }) => field === FIELD) === true;
    if (!isUnknown) throw error;
    return save({});
  }
}
