import type { CallContext, Procedures } from "@pi-controller/procedures";
import type { BackupPart, Difference, PartRestoreRequest } from "../backup.ts";
import { TEST_PASSWORD } from "./test-machine.ts";

/** `occasion: undefined` makes it the restore of a single part. */
export type RequestOverrides = {
  readonly [Key in keyof PartRestoreRequest]?: PartRestoreRequest[Key] | undefined;
};

/** What a backup would hold of a part, after its way through JSON. */
export async function savedBy<Saved>(part: BackupPart<Saved>): Promise<Saved> {
  return part.schema.parse(JSON.parse(JSON.stringify((await part.save()) ?? null)));
}

/**
 * The request of a restore that has the user's password.
 *
 * @param successors the id of the node that takes each saved name's place
 */
export function restoreRequest(
  { calls, context }: { readonly calls: Pick<Procedures, "call">; readonly context: CallContext },
  successors: Readonly<Record<string, string>> = {},
  overrides: RequestOverrides = {},
): PartRestoreRequest {
  return {
    calls,
    context,
    origin: { meshId: "former-mesh", node: "former-node" },
    successorOf: (_, name) => successors[name ?? ""],
    occasion: "restore",
    password: TEST_PASSWORD,
    ...overrides,
  } as PartRestoreRequest;
}

/** Applies all differences in order. @returns their results. @throws Error with the problem of one that cannot be applied */
export async function applyAll(differences: readonly Difference[] = []): Promise<unknown[]> {
  const results: unknown[] = [];
  for (const difference of differences) {
    if ("problem" in difference) throw new Error(difference.problem);
    results.push(await difference.apply());
  }
  return results;
}
