import { hash } from "node:crypto";
import type { NodeId } from "@pi-controller/schema";
import type { Member } from "./member.ts";

/** Views are compared in this many buckets, so that only the differences are sent. */
export const VIEW_BUCKETS = 64;

/** A 64-bit hash of one member's state and version, with its bucket. */
interface Fingerprint {
  readonly bucket: number;
  readonly high: number;
  readonly low: number;
}

/**
 * An incrementally updated digest of a peer's view. Equal views have equal digests, regardless of update
 * order.
 *
 * A bucket is the XOR of its members' fingerprints. That guards against accidental collisions, not against an
 * attacker who searches for members that cancel out. Such an attacker would need the members' signatures, and
 * would only force updates to spread by the other paths.
 */
export class ViewDigest {
  readonly #fingerprints = new Map<NodeId, Fingerprint>();
  /** Two 32-bit words per bucket. */
  readonly #words = new Uint32Array(2 * VIEW_BUCKETS);

  /** Records a member's current state and version. */
  set(member: Pick<Member, "id" | "state" | "bootEpoch" | "incarnation">): void {
    this.delete(member.id);
    // `unknown` is only a local lack of information, and is never shared.
    if (member.state === "unknown") return;
    const fingerprint = fingerprintOf(member);
    this.#fingerprints.set(member.id, fingerprint);
    add(this.#words, fingerprint);
  }

  delete(id: NodeId): void {
    const fingerprint = this.#fingerprints.get(id);
    if (fingerprint === undefined) return;
    this.#fingerprints.delete(id);
    add(this.#words, fingerprint);
  }

  /** A member's bucket; undefined while its state is unknown. */
  bucketOf(id: NodeId): number | undefined {
    return this.#fingerprints.get(id)?.bucket;
  }

  /**
   * The digest of the whole view, as 16 hexadecimal digits.
   *
   * @param partner the peer to compare with. Each side knows its own state best, so both are excluded
   */
  total(partner: NodeId): string {
    const words = this.#without(partner);
    let high = 0;
    let low = 0;
    for (let index = 0; index < words.length; index += 2) {
      high ^= words[index] as number;
      low ^= words[index + 1] as number;
    }
    return digits(high) + digits(low);
  }

  /** The digest of each bucket, in the same format and in order. */
  buckets(partner: NodeId): string[] {
    const words = this.#without(partner);
    return Array.from(
      { length: VIEW_BUCKETS },
      (_, bucket) => digits(words[2 * bucket] as number) + digits(words[2 * bucket + 1] as number),
    );
  }

  #without(partner: NodeId): Uint32Array {
    const fingerprint = this.#fingerprints.get(partner);
    if (fingerprint === undefined) return this.#words;
    const words = this.#words.slice();
    add(words, fingerprint);
    return words;
  }
}

/** XOR, so adding a fingerprint again removes it. */
function add(words: Uint32Array, { bucket, high, low }: Fingerprint): void {
  words[2 * bucket] = (words[2 * bucket] as number) ^ high;
  words[2 * bucket + 1] = (words[2 * bucket + 1] as number) ^ low;
}

function fingerprintOf({ id, state, bootEpoch, incarnation }: Parameters<ViewDigest["set"]>[0]): Fingerprint {
  const bytes = hash("sha256", `${id} ${state} ${bootEpoch} ${incarnation}`, "buffer");
  return {
    bucket: hash("sha256", id, "buffer").readUInt8() % VIEW_BUCKETS,
    high: bytes.readUInt32BE(),
    low: bytes.readUInt32BE(4),
  };
}

function digits(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}
