import { liftBlocks, resetDevice } from "@pi-controller/devices/contract";
import { pick, type Random } from "@pi-controller/runtime";
import { between, nameOn, SWITCHES } from "./house.ts";
import type { NodeClient } from "./node-client.ts";
import type { WatchedNode } from "./watched-node.ts";

const DEVICES = [...SWITCHES, "heater", "climate", "shutter", "garage"];

/** Resets the trips and lifts the blocks of one node. The model is told of each attempt, and judges whether it may succeed. */
export class Protections {
  readonly #node: WatchedNode;
  readonly #client: NodeClient;
  readonly #random: Random;

  constructor(node: WatchedNode, client: NodeClient, random: Random) {
    this.#node = node;
    this.#client = client;
    this.#random = random;
  }

  async reset(): Promise<void> {
    const name = this.#someDevice("tripped");
    if (name === undefined) return;
    this.#node.note({ type: "reset", name });
    await this.#client.call(resetDevice, { name });
  }

  async lift(): Promise<void> {
    const name = this.#someDevice("blocked");
    if (name === undefined) return;
    const forSeconds = this.#random.next() < 0.15 ? 0 : between(this.#random, 2, 20);
    this.#node.note({ type: "lift", name, forSeconds });
    await this.#client.call(liftBlocks, { name, forSeconds });
  }

  /** Mostly a device whose tile shows that state, as a person would choose. */
  #someDevice(wanted: "blocked" | "tripped"): string | undefined {
    const { directory, isReady, machine } = this.#node;
    if (!isReady) return undefined;
    const names = DEVICES.map((each) => nameOn(machine, each));
    const shown = names.filter((name) => {
      const { blocks = [], trip } = directory?.stateOf(name).protection ?? {};
      return wanted === "blocked" ? blocks.length > 0 : trip !== undefined;
    });
    return pick(this.#random, this.#random.next() < 0.85 ? shown : names);
  }
}
