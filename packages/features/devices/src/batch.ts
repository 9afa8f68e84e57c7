// Runs the saves of a batch concurrently, so that each node can combine their writes.
import type { CallContext, ProcedureDefinition } from "@pi-controller/procedures";
import type { Logger } from "@pi-controller/runtime";
import { nextTurn } from "@pi-controller/runtime/turns";
import { MeshError } from "@pi-controller/schema";
import {
  BATCH_TIMEOUT_MS,
  type BatchedSave,
  createDevice,
  type SaveResult,
  updateDevice,
} from "./contract/index.ts";
import type { BatchPorts } from "./ports.ts";

interface Components extends BatchPorts {
  readonly logger: Logger;
}

/** Never rejects. @returns one result for each save, in order */
export async function runBatch(
  components: Components,
  saves: readonly BatchedSave[],
  call: CallContext,
): Promise<SaveResult[]> {
  const results: Promise<SaveResult>[] = [];
  for (const save of saves) {
    results.push(runSave(components, save, call));
    // Checking all saves in one turn would hold up the pins.
    await nextTurn();
  }
  return Promise.all(results);
}

async function runSave(
  { auditedCalls, createRule, logger, updateRule }: Components,
  { input, procedure }: BatchedSave,
  call: CallContext,
): Promise<SaveResult> {
  const definition: ProcedureDefinition = {
    "devices.create": createDevice,
    "devices.update": updateDevice,
    "rules.create": createRule,
    "rules.update": updateRule,
  }[procedure];
  // Each save gets its own `beginChange`, so that the rest do not start once the caller has left.
  const context = { ...call, timeoutMs: BATCH_TIMEOUT_MS, beginChange: undefined };
  try {
    await auditedCalls.call(definition, input, context);
    return {};
  } catch (error) {
    if (error instanceof MeshError) {
      const { fields, manual, reason = error.code } = error.details;
      return {
        error: { code: error.code, reason, detail: error.message, fields: fields && [...fields], manual },
      };
    }
    logger.error({ correlationId: call.correlationId, error, procedure }, "A save of a batch has failed");
    return { error: { code: "INTERNAL", detail: "Internal error" } };
  }
}
