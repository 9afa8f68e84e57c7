import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { DownloadDefinition } from "@pi-controller/procedures/download";
import type { ResourceKind } from "@pi-controller/procedures/resource";
import type { UploadDefinition } from "@pi-controller/procedures/upload";

export type Definition = ProcedureDefinition | UploadDefinition | DownloadDefinition;

type Contracts = Readonly<Record<string, object>>;

/** The procedures, uploads and downloads of these contracts that are offered over HTTP, including those of their kinds. */
export function definitionsOf(contracts: Contracts): readonly Definition[] {
  const derived = kindsOf(contracts).flatMap(({ procedures }) => Object.values(procedures));
  const all = new Set([...exportsOf(contracts).filter(isDefinition), ...derived]);
  return [...all].filter(({ http }) => http !== undefined);
}

/** The kinds of resources that these contracts declare. */
export function kindsOf(contracts: Contracts): readonly ResourceKind[] {
  return [...new Set(exportsOf(contracts).filter(isKind))];
}

function exportsOf(contracts: Contracts): unknown[] {
  return Object.values(contracts).flatMap((contract): unknown[] => Object.values(contract));
}

function isDefinition(value: unknown): value is Definition {
  return typeof value === "object" && value !== null && "summary" in value && "right" in value;
}

function isKind(value: unknown): value is ResourceKind {
  return typeof value === "object" && value !== null && "nameOf" in value && "procedures" in value;
}
