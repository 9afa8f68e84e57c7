import { createHash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { LiveChild } from "./children.ts";

/**
 * Not the original system's `oaas.io`: our schema differs, and a cluster that runs both must not have one operator's definition
 * replaced by the other's.
 */
export const GROUP = "apps.pi-controller.io";
export const VERSION = "v1";
export const API_VERSION = `${GROUP}/${VERSION}`;

/** Holds the ClassRuntimes of all deployments, each under its deployment's name. */
export const NAMESPACE = "apps";

/** On every child and pod: the name of its ClassRuntime. */
export const RUNTIME_LABEL = `${GROUP}/runtime`;
/** On the children and pods of one workload, such as a function or the store: that workload's name. */
export const WORKLOAD_LABEL = `${GROUP}/workload`;
/** On the claim of a function's volume: the volume's name. */
export const VOLUME_LABEL = `${GROUP}/volume`;
/** On what outlives a ClassRuntime: when it was left behind, as Unix time in ms. See `rollout/retained-objects.ts`. */
export const RETAINED_AT_ANNOTATION = `${GROUP}/retained-at`;
/** On pods: the hash of their template, which tells new pods from old ones during a rolling update. */
export const TEMPLATE_ANNOTATION = `${GROUP}/template`;
/** On a child: the generation of the ClassRuntime that it was rendered from. */
export const GENERATION_ANNOTATION = `${GROUP}/generation`;

/** Leaves room for the suffixes that Kubernetes and Knative add within the 63 characters of a DNS label. */
const MAX_NAME_LENGTH = 45;

/** Sixteen hexadecimal digits that do not depend on the order of keys. */
export function contentHash(value: object): string {
  return createHash("sha256").update(canonicalJson(value)).digest("hex").slice(0, 16);
}

/**
 * A DNS label for a Kubernetes object, such as `shop-record-echo-1a2b3c` for `("shop", "Record.echo")`. The hash keeps names
 * apart that differ only in case, punctuation or length.
 */
export function objectName(...parts: readonly string[]): string {
  const hash = contentHash(parts).slice(0, 6);
  const readable = parts
    .join("-")
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, "-")
    .replace(/^[^a-z]+/, "")
    .slice(0, MAX_NAME_LENGTH - hash.length - 1)
    .replace(/-$/, "");
  return `${readable || "app"}-${hash}`;
}

/** The name of a volume's PersistentVolumeClaim. The data is found by it, so it must not change. */
export function claimName(runtimeName: string, functionKey: string, volume: string): string {
  return objectName(runtimeName, functionKey, volume);
}

/** 0 for an object that was never left behind. */
export function retainedAtMs({ metadata }: LiveChild): number {
  return Number(metadata.annotations?.[RETAINED_AT_ANNOTATION]) || 0;
}
