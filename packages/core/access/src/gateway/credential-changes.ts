import type { ProcedureDefinition } from "@pi-controller/procedures";
import { changeKindOf } from "./change-gate.ts";

/** The data of the event `security.credentials.changed`. */
export interface CredentialChange {
  readonly procedure: string;
  /** Follows the user's name, as in "ada created an API token". */
  readonly change: string;
  /** The name or id of the changed object, or empty. */
  readonly target: string;
  readonly by: string;
  readonly address: string;
}

/** @returns undefined if the gateway has nothing to announce for this procedure */
export function describeCredentialChange(
  definition: ProcedureDefinition,
  input: unknown,
): string | undefined {
  const { announcement, summary } = definition;
  if (announcement === null) return undefined;
  if (changeKindOf(definition, input) === "credentials") return announcement ?? `ran “${summary}”`;
  return isDryRun(input) ? undefined : announcement;
}

function isDryRun(input: unknown): boolean {
  return typeof input === "object" && input !== null && "dryRun" in input && input.dryRun === true;
}
