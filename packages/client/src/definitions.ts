import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { DownloadDefinition } from "@pi-controller/procedures/download";
import type { UploadDefinition } from "@pi-controller/procedures/upload";

export type Definition = ProcedureDefinition | UploadDefinition | DownloadDefinition;

/** The procedures, uploads and downloads of these contracts that are offered over HTTP. */
export function definitionsOf(contracts: Readonly<Record<string, object>>): readonly Definition[] {
  return Object.values(contracts)
    .flatMap((contract): unknown[] => Object.values(contract))
    .filter(isDefinition)
    .filter(({ http }) => http !== undefined);
}

function isDefinition(value: unknown): value is Definition {
  return typeof value === "object" && value !== null && "summary" in value && "right" in value;
}
