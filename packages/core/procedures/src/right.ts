import { type Access, MeshError, REVISION_FIELD } from "@pi-controller/schema";
import type { CallContext, Requester } from "./call-context.ts";
import type { ProcedureDefinition, Right } from "./procedure.ts";

interface Guarded {
  readonly right: ProcedureDefinition["right"];
  readonly withForce?: Right | undefined;
  readonly allUsersRight?: ProcedureDefinition["allUsersRight"] | undefined;
}

/** Returns the id of the object that a call acts on, or an empty string. The input need not be checked. */
export function targetOfCall({ right }: Guarded, input: unknown): string {
  return right === "authenticated" ? "" : (accessOf(right, fieldsOf(input)).name ?? "");
}

/** @throws MeshError PERMISSION_DENIED */
export function demand(requester: Pick<Requester, "refusal">, access: Access): void {
  const refusal = requester.refusal(access);
  if (refusal !== undefined) throw new MeshError("PERMISSION_DENIED", refusal, { manual: "concepts/rights" });
}

/**
 * @param subject such as "The view kitchen"
 * @throws MeshError FAILED_PRECONDITION if the caller has read another revision than this one
 */
export function requireRevision(
  revision: string,
  subject: string,
  { ifMatch }: Pick<CallContext, "ifMatch">,
): void {
  if (ifMatch === undefined || ifMatch.includes(revision)) return;
  const fields = [{ field: REVISION_FIELD, message: "is not the current revision" }];
  throw new MeshError("FAILED_PRECONDITION", `${subject} has changed since you read it`, {
    fields,
    reason: "STALE_REVISION",
  });
}

/**
 * Checks every right that a call needs. The gateway, the dispatcher and calls from other nodes all use this function.
 *
 * @param input need not be checked or complete
 * @throws MeshError PERMISSION_DENIED
 */
export function demandRight(
  { right, withForce, allUsersRight }: Guarded,
  input: unknown,
  { requester }: { readonly requester: Pick<Requester, "refusal"> },
): void {
  const fields = fieldsOf(input);
  const isSet = (field: string) => String(fields[field]) === "true";
  const taken = withForce !== undefined && isSet("force") ? withForce : right;
  for (const each of [taken, isSet("all") ? allUsersRight : undefined]) {
    if (each === undefined || each === "authenticated") continue;
    demand(requester, accessOf(each, fields));
  }
}

/** Fills in a right's object name and namespace from the fields of a request. */
export function accessOf({ name, ...access }: Right, fields: Readonly<Record<string, unknown>>): Access {
  const id = textIn(fields, name);
  const namespace = textIn(fields, access.namespace?.field);
  return {
    ...access,
    ...(id === undefined ? {} : { name: id }),
    ...(namespace === undefined ? {} : { namespace }),
  };
}

function textIn(fields: Readonly<Record<string, unknown>>, field: string | undefined): string | undefined {
  const value = field !== undefined && Object.hasOwn(fields, field) ? fields[field] : undefined;
  return typeof value === "string" ? value : undefined;
}

function fieldsOf(input: unknown): Readonly<Record<string, unknown>> {
  return typeof input === "object" && input !== null ? (input as Record<string, unknown>) : {};
}
