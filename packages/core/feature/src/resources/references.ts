// A field that refers to another resource is stored as an id, and read and typed as a name.
import { fieldError } from "@pi-controller/schema";
import type { Reference } from "./behaviour.ts";

export function withNames<Spec extends object>(spec: Spec, references: readonly Reference[] = []): Spec {
  return references.reduce((named, { field, to }) => {
    const id: unknown = Reflect.get(spec, field);
    return typeof id === "string" ? { ...named, [field]: to.nameOfId(id) } : named;
  }, spec);
}

/** @throws MeshError INVALID_ARGUMENT naming the field */
export function withIds<Spec extends object>(
  spec: Spec,
  noun: string,
  references: readonly Reference[] = [],
): Spec {
  return references.reduce((stored, { field, to }) => {
    const name: unknown = Reflect.get(spec, field);
    if (typeof name !== "string") return stored;
    const target = to.find(name);
    if (target !== undefined) return { ...stored, [field]: target.id };
    throw fieldError(
      `Invalid ${noun}: ${field}`,
      field,
      `there is no ${to.kind.noun} named ${name}`,
      "UNKNOWN_NAME",
    );
  }, spec);
}
