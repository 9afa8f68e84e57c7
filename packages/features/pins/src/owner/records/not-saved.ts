import { MeshError } from "@pi-controller/schema";

/**
 * Rewords the disk's refusal of a change that has already reached the pin, so that the caller does not take it for undone.
 *
 * @param effect such as "GPIO17 is released"
 */
export function notSaved(effect: string, cause: unknown): unknown {
  if (!(cause instanceof MeshError)) return cause;
  const message = `${effect}, but that is not saved yet, so a reboot may undo it. ${cause.message}`;
  return new MeshError(cause.code, message, { ...cause.details, cause });
}
