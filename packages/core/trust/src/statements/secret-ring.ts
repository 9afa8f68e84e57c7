import type { NodeId } from "@pi-controller/schema";
import { deriveKey, toBase64Url } from "../crypto/index.ts";
import type { MeshSecret } from "./building/mesh-secrets.ts";

/** Each secret costs a trial decryption per inbound connection. A node that missed more epochs must enrol again. */
export const MAX_RING = 8;
const TAG_BYTES = 16;

/** Identifies a mesh secret. The epoch is not enough, because both sides of a partition may start the same one. */
export interface SecretName {
  readonly epoch: number;
  /** Derived from the secret, without revealing it. */
  readonly tag: string;
}

export interface NamedSecret extends MeshSecret, SecretName {}

export function named({ epoch, secret }: MeshSecret): NamedSecret {
  return { epoch, secret, tag: toBase64Url(deriveKey(secret, "mesh secret name", TAG_BYTES)) };
}

/** In the order in which all peers prefer them: newest first. */
export function inOrder<T extends SecretName>(secrets: readonly T[]): T[] {
  return [...secrets].sort((one, other) => other.epoch - one.epoch || (one.tag < other.tag ? 1 : -1));
}

/**
 * The mesh secrets that are still of use: the newest, and older ones as long as some member may have no newer one.
 *
 * @param secrets all that are known, in any order
 * @param others members other than this node
 * @param acknowledged what each member is known to have
 * @returns newest first
 */
export function ringOf(
  secrets: readonly NamedSecret[],
  others: Iterable<NodeId>,
  acknowledged: ReadonlyMap<NodeId, SecretName>,
): NamedSecret[] {
  const newestFirst = inOrder(secrets);
  let needed = 1;
  for (const node of others) {
    if (needed >= newestFirst.length) break;
    const place = placeOf(newestFirst, acknowledged.get(node));
    needed = Math.max(needed, place === undefined ? newestFirst.length : place + 1);
  }
  return newestFirst.slice(0, Math.min(needed, MAX_RING));
}

/**
 * The older secrets that members have acknowledged and that the ring lacks, as far as it has room. An epoch that the
 * ring covers does not count, so that a member cannot flood it with secrets of its own making.
 *
 * @param ring newest first
 * @param others members other than this node
 * @returns newest first
 */
export function missingFrom(
  ring: readonly SecretName[],
  others: Iterable<NodeId>,
  acknowledged: ReadonlyMap<NodeId, SecretName>,
): SecretName[] {
  const newestEpoch = ring[0]?.epoch ?? 0;
  const missing = new Map<string, SecretName>();
  for (const node of others) {
    const name = acknowledged.get(node);
    if (name === undefined || name.epoch >= newestEpoch) continue;
    if (ring.every(({ epoch }) => epoch !== name.epoch)) missing.set(name.tag, name);
  }
  return inOrder([...missing.values()]).slice(0, MAX_RING - ring.length);
}

/**
 * The secrets to dial a peer with, starting with the one that it acknowledged. Newer ones follow, because it may have
 * moved on and dropped the older one without this node knowing.
 *
 * @param ring newest first
 * @param acknowledged the secret that it is known to have; undefined if unknown
 */
export function diallingOrder(
  ring: readonly NamedSecret[],
  acknowledged: SecretName | undefined,
): NamedSecret[] {
  const place = placeOf(ring, acknowledged);
  return ring.slice(0, place === undefined ? ring.length : place + 1).toReversed();
}

/**
 * Whether members have different secrets for the newest epoch. Only the authority can resolve that, with a new epoch.
 */
export function isContested(
  ring: readonly NamedSecret[],
  acknowledged: ReadonlyMap<NodeId, SecretName>,
): boolean {
  const [newest] = ring;
  if (newest === undefined) return false;
  return [...acknowledged.values()].some(({ epoch, tag }) => epoch === newest.epoch && tag !== newest.tag);
}

/** Ring index of the secret that a peer is known to have; undefined if it could be any. */
function placeOf(ring: readonly NamedSecret[], acknowledged: SecretName | undefined): number | undefined {
  if (acknowledged === undefined) return undefined;
  // The peer is ahead, and keeps this node's secret until this node catches up.
  if (acknowledged.epoch > (ring[0]?.epoch ?? 0)) return 0;
  const place = ring.findIndex(({ epoch, tag }) => epoch === acknowledged.epoch && tag === acknowledged.tag);
  return place === -1 ? undefined : place;
}
