import { renderedGeneration } from "../migrations/fenced-generation.ts";
import { CHILD_KINDS, type Child, type LiveChild } from "../runtime/children.ts";
import type { ClassRuntime } from "../runtime/class-runtime.ts";
import {
  API_VERSION,
  contentHash,
  GENERATION_ANNOTATION,
  GROUP,
  RUNTIME_LABEL,
  TEMPLATE_ANNOTATION,
} from "../runtime/names.ts";

/** The hash of the manifest that was last applied. */
export const HASH_ANNOTATION = `${GROUP}/hash`;

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly annotations: Readonly<Record<string, string>>;
  };
  readonly spec?: { readonly replicas?: number };
}

/** The object to apply for a child. */
export function childManifest({ metadata: owner }: ClassRuntime, child: Child): Manifest {
  const { body, isCreatedOnce, isRetained, kind, labels, name } = child;
  const type: { readonly apiVersion: string; readonly kind?: string } = CHILD_KINDS[kind];
  const reference = { apiVersion: API_VERSION, kind: "ClassRuntime", name: owner.name, uid: owner.uid };
  const metadata = {
    name,
    namespace: owner.namespace,
    labels: { ...labels, [RUNTIME_LABEL]: owner.name, "app.kubernetes.io/managed-by": "pi-controller" },
    annotations: { ...child.annotations, [GENERATION_ANNOTATION]: String(owner.generation) },
    ...(!isRetained && { ownerReferences: [{ ...reference, controller: true, blockOwnerDeletion: true }] }),
  };
  const manifest = {
    apiVersion: type.apiVersion,
    kind: type.kind ?? kind,
    metadata,
    ...withTemplateHash(body),
  };
  // The hash of a password would be readable by those who may see only metadata.
  if (isCreatedOnce) return manifest;
  const annotations = { ...metadata.annotations, [HASH_ANNOTATION]: contentHash(manifest) };
  return { ...manifest, metadata: { ...metadata, annotations } };
}

function withTemplateHash(body: object): object {
  const { spec } = body as Pick<LiveChild, "spec">;
  if (spec?.template === undefined) return body;
  const { template } = spec;
  const annotations = { ...template.metadata?.annotations, [TEMPLATE_ANNOTATION]: contentHash(template) };
  return {
    ...body,
    spec: { ...spec, template: { ...template, metadata: { ...template.metadata, annotations } } },
  };
}

/**
 * How an existing object relates to a ClassRuntime.
 *
 * - `owned`: it is a child of it.
 * - `ahead`: it is a child, rendered from a later generation than the one given. Whoever holds that one is out of date.
 * - `orphaned`: it has the label and no owner, as a retained child does, or any after `kubectl delete --cascade=orphan`.
 * - `leftover`: it belongs to another ClassRuntime of the same name. One of the two is deleted.
 * - `foreign`: it is somebody else's.
 */
export type Ownership = "owned" | "ahead" | "orphaned" | "leftover" | "foreign";

export function ownership({ metadata: runtime }: ClassRuntime, { metadata }: LiveChild): Ownership {
  const { annotations, labels, ownerReferences: owners = [] } = metadata;
  if (owners.some(({ uid }) => uid === runtime.uid)) {
    return renderedGeneration(annotations) > runtime.generation ? "ahead" : "owned";
  }
  if (owners.some(({ kind, name }) => kind === "ClassRuntime" && name === runtime.name)) return "leftover";
  return owners.length === 0 && labels?.[RUNTIME_LABEL] === runtime.name ? "orphaned" : "foreign";
}
