import { nameOn } from "../outputs/house.ts";
import type { WatchedNode } from "../outputs/watched-node.ts";
import type { World } from "../world/world.ts";
import type { Invariant } from "./invariant.ts";

/** In checks, which are a second apart. A node gives up on another after 7 s without an answer, and 2 s more by another path. */
const MAX_WRONG_CHECKS = { own: 1, remote: 10 };

/**
 * Bounds the time that it takes to learn of a block. The model counts from when news of an input reaches a node, so this compares
 * each node's view of each contact with its wire: even through partitions and hangs, it soon has to be right or unknown.
 */
export class BlocksAreLearnedInTime implements Invariant {
  readonly name = "blocks";
  readonly #nodes: readonly WatchedNode[];
  /** By node and contact: the state that the node sees, and how often that has been wrong. */
  readonly #views = new Map<string, { readonly seen: string; readonly wrongChecks: number }>();

  constructor(nodes: readonly WatchedNode[]) {
    this.#nodes = nodes;
  }

  check(world: World): void {
    for (const viewer of this.#nodes) for (const owner of this.#nodes) this.#compare(world, viewer, owner);
  }

  #compare(world: World, viewer: WatchedNode, owner: WatchedNode): void {
    const door = nameOn(owner.machine, "door");
    const key = `${viewer.machine.name} ${door}`;
    const { at, values } = viewer.directory?.stateOf(door) ?? {};
    const seen = JSON.stringify([at, values]);
    const before = this.#views.get(key);
    const isWrong = values?.["closed"] === Number(!owner.room.isDoorClosed);
    const wrongChecks = (before?.seen === seen ? before.wrongChecks : 0) + Number(isWrong);
    this.#views.set(key, { seen, wrongChecks });
    if (isWrong && wrongChecks === MAX_WRONG_CHECKS[viewer === owner ? "own" : "remote"] + 1)
      world.violation(
        this.name,
        `${viewer.machine.name} has trusted an outdated value of ${door} for ${wrongChecks} s`,
      );
  }
}
