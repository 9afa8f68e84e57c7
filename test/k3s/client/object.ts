/** JSON as the API carries it. */
export type Json = null | boolean | number | string | readonly Json[] | JsonObject;
export interface JsonObject {
  [key: string]: Json | undefined;
}

export interface OwnerReference extends JsonObject {
  apiVersion: string;
  kind: string;
  name: string;
  uid: string;
}

export interface Metadata extends JsonObject {
  name: string;
  namespace?: string;
  generateName?: string;
  uid?: string;
  resourceVersion?: string;
  generation?: number;
  creationTimestamp?: string;
  deletionTimestamp?: string;
  deletionGracePeriodSeconds?: number;
  labels?: Record<string, string>;
  annotations?: Record<string, string>;
  finalizers?: string[];
  ownerReferences?: OwnerReference[];
}

/** The fields common to all API objects. */
export interface KubeObject extends JsonObject {
  apiVersion?: string;
  kind?: string;
  metadata: Metadata;
  spec?: JsonObject;
  status?: JsonObject;
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** @returns the value at a path of field names; undefined if a step is missing or is not an object */
export function valueAt(value: Json | undefined, ...path: readonly string[]): Json | undefined {
  let at: Json | undefined = value;
  for (const field of path) at = isObject(at) ? at[field] : undefined;
  return at;
}

export function textAt(value: Json | undefined, ...path: readonly string[]): string | undefined {
  const found = valueAt(value, ...path);
  return typeof found === "string" ? found : undefined;
}

/** @returns the string, number or boolean at a path, as text; undefined for anything else */
export function scalarAt(value: Json | undefined, ...path: readonly string[]): string | undefined {
  const found = valueAt(value, ...path);
  return found === undefined || found === null || typeof found === "object" ? undefined : String(found);
}

/** @returns the objects of the list at a path; none where there is no list */
export function objectsAt(value: Json | undefined, ...path: readonly string[]): JsonObject[] {
  const found = valueAt(value, ...path);
  return Array.isArray(found) ? (found as readonly Json[]).filter(isObject) : [];
}

/** The form that the API's times have: whole seconds, UTC (RFC 3339). */
export function kubeTime(timeMs: number = Date.now()): string {
  return new Date(timeMs).toISOString().replace(/\.\d+Z$/, "Z");
}
