import { type Access, MeshError } from "@pi-controller/schema";
import type { CallContext } from "./call-context.ts";
import type { ProcedureDefinition, Right } from "./procedure.ts";

type Guarded = Pick<ProcedureDefinition, "right" | "withForce" | "allUsersRight">;

/** The one thing that a call is about; empty for none. @param input checked or not */
export function targetOfCall({ right }: Guarded, input: unknown): string {
  return right === "authenticated" ? "" : (accessOf(right, fieldsOf(input)).name ?? "");
}

/** @throws MeshError PERMISSION_DENIED */
export function demand(requester: CallContext["requester"], access: Access): void {
  const refusal = requester.refusal(access);
  if (refusal !== undefined) throw new MeshError("PERMISSION_DENIED", refusal);
}

/** @throws MeshError PERMISSION_DENIED */
export function demandRight(
  { right, withForce, allUsersRight }: Guarded,
  input: unknown,
  { requester }: Pick<CallContext, "requester">,
): void {
  const fields = fieldsOf(input);
  const isSet = (field: string) => String(fields[field]) === "true";
  const taken = withForce !== undefined && isSet("force") ? withForce : right;
  for (const each of [taken, isSet("all") ? allUsersRight : undefined]) {
    if (each === undefined || each === "authenticated") continue;
    demand(requester, accessOf(each, fields));
  }
}

/** Pure: what somebody wants to do, by the right that it takes and the fields of what they send. */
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
