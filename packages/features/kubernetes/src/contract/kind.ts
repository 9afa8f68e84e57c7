import type * as z from "zod";

export type { Column, ResourceKind } from "@pi-controller/kube/custom-resources";

/** A CEL rule for what a schema cannot express (`x-kubernetes-validations`). */
export interface Rule {
  readonly rule: string;
  /** Tells the user what is allowed. */
  readonly message: string;
  /** The field that the message is about, such as `.spec.state`. */
  readonly fieldPath?: string;
}

export const GROUP = "hardware.pi-controller.io";
export const VERSION = "v1";

/** The API path of all objects of a kind, in one namespace or in all. */
export function collectionPath(plural: string, namespace?: string): string {
  const scope = namespace === undefined ? "" : `namespaces/${namespace}/`;
  return `/apis/${GROUP}/${VERSION}/${scope}${plural}`;
}

/** Attaches CEL rules to a schema. */
export function withRules<Schema extends z.ZodType>(schema: Schema, rules: readonly Rule[]): Schema {
  return schema.meta({ ...schema.meta(), "x-kubernetes-validations": rules });
}

/** Rules that make fields immutable, because the reservation is made from them. */
export function immutable(fields: readonly string[]): readonly Rule[] {
  return fields.map((field) => ({
    rule: `has(self.${field}) == has(oldSelf.${field}) && (!has(self.${field}) || self.${field} == oldSelf.${field})`,
    message: `${field} can't be changed: delete the object and create it again`,
    fieldPath: `.${field}`,
  }));
}
