// Sends saves that do not depend on each other in one request.
import type { Caller } from "@pi-controller/cli-kit";
import {
  BATCH_TIMEOUT_MS,
  type BatchedSave,
  type SaveResult,
  saveBatch,
} from "@pi-controller/devices/contract";
import { type ErrorCode, MeshError, type Rule, rulesAllow } from "@pi-controller/schema";

/** Longer than the node's deadline, so that the node can still say which saves have missed that. */
const TIMEOUT_MS = BATCH_TIMEOUT_MS + 30_000;
/** A proxy may find the request too large, and a token may allow only single saves. No save has run then. */
const NOT_ACCEPTED: readonly ErrorCode[] = ["INVALID_ARGUMENT", "PERMISSION_DENIED"];

/**
 * @returns each save's error, in order, with undefined for a success; or undefined if the saves must be sent one by one
 * @throws MeshError if the request has failed as a whole
 */
export type SendBatch = (saves: readonly BatchedSave[]) => Promise<(MeshError | undefined)[] | undefined>;

/** Sends no further batch once one has not been accepted. @param rights the user's, if they are known */
export function batchSender(mesh: Caller, rights: readonly Rule[] | undefined): SendBatch {
  let isAccepted = rights === undefined || rulesAllow(rights, { verb: "create", resource: "devices" });
  return async (saves) => {
    if (!isAccepted || saves.length < 2) return undefined;
    try {
      const { results } = await mesh.call(saveBatch, { saves: [...saves] }, { timeoutMs: TIMEOUT_MS });
      if (results.length === saves.length) return results.map(errorOf);
      throw new MeshError("INTERNAL", `The node has answered ${results.length} of ${saves.length} saves`);
    } catch (error) {
      if (!(error instanceof MeshError && NOT_ACCEPTED.includes(error.code))) throw error;
      isAccepted = false;
      return undefined;
    }
  };
}

function errorOf({ error }: SaveResult): MeshError | undefined {
  if (error === undefined) return undefined;
  const { code, detail, fields, manual } = error;
  return new MeshError(code, detail, { ...(fields && { fields }), ...(manual !== undefined && { manual }) });
}
