import { RecentMap } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { MAX_NODES } from "./metrics-budget.ts";
import {
  type HeldVersion,
  isNewer,
  type SampleVersion,
  type ShortId,
  type SignedSample,
  shortIdOf,
} from "./sample-messages.ts";

export interface HeldSample extends SignedSample {
  readonly short: ShortId;
  /** On this peer's monotonic clock. */
  readonly measuredAtMs: number;
}

export interface Difference {
  /** The samples that only this peer has, most recently received first. */
  readonly newer: readonly HeldSample[];
  /** The nodes for which the other peer has a newer sample. */
  readonly wanted: readonly ShortId[];
}

/** The newest sample of each member, in the form in which it is relayed. */
export class SampleTable {
  readonly #isMember: (node: NodeId) => boolean;
  /** Ordered by arrival, oldest first. */
  readonly #held = new RecentMap<NodeId, HeldSample>(MAX_NODES);

  /** @param components `isMember`: whose samples are kept and relayed */
  constructor(components: { readonly isMember: (node: NodeId) => boolean }) {
    this.#isMember = components.isMember;
  }

  /** Whether a sample would be accepted: it is from a member, and newer than the one held. */
  isNews(node: NodeId, version: SampleVersion): boolean {
    const held = this.#held.get(node);
    return (held === undefined || isNewer(version, held.version)) && this.#isMember(node);
  }

  /** @param sample must be new and verified */
  put(sample: SignedSample, measuredAtMs: number): void {
    const { node, version, body, signature } = sample;
    const short = this.#held.get(node)?.short ?? shortIdOf(node);
    this.#held.set(node, { node, version, body, signature, short, measuredAtMs });
  }

  get(node: NodeId): HeldSample | undefined {
    return this.#held.get(node);
  }

  forget(node: NodeId): void {
    this.#held.delete(node);
  }

  clear(): void {
    this.#held.clear();
  }

  /** All samples, most recently received last. */
  all(): HeldSample[] {
    // Also evict nodes that are no longer members.
    for (const node of this.#held.keys()) if (!this.#isMember(node)) this.#held.delete(node);
    return [...this.#held.values()];
  }

  /** @param theirs the versions that the other peer holds */
  compare(theirs: readonly HeldVersion[]): Difference {
    const held = this.all();
    const newer = held.filter(isNewsTo(theirs)).toReversed();
    const wanted = theirs.filter(isNewsTo(held)).map(({ short }) => short);
    return { newer, wanted: [...new Set(wanted)] };
  }

  /** @returns the samples held for these nodes */
  of(shorts: Iterable<ShortId>): HeldSample[] {
    const chosen = new Set(shorts);
    return this.all()
      .filter(({ short }) => chosen.has(short))
      .toReversed();
  }
}

/**
 * Whether a version is new to the holder of `versions`. If short ids collide, the older version is used, so
 * that neither node's update is missed.
 */
function isNewsTo(versions: readonly HeldVersion[]): (offered: HeldVersion) => boolean {
  const oldest = new Map<ShortId, SampleVersion>();
  for (const { short, version } of versions) {
    const other = oldest.get(short);
    if (other === undefined || isNewer(other, version)) oldest.set(short, version);
  }
  return ({ short, version }) => {
    const known = oldest.get(short);
    return known === undefined || isNewer(version, known);
  };
}
