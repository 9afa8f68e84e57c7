import type { GpioChange } from "@pi-controller/hardware/schemas";
import { abortable } from "@pi-controller/runtime";
import type { Ticks } from "../ticks.ts";
import type { InputCache } from "./input-cache.ts";
import type { Link } from "./link.ts";
import type { RemoteNode } from "./remote-node.ts";
import type { RemotePin } from "./remote-pin.ts";

interface Components {
  readonly node: Pick<RemoteNode, "follow">;
  readonly link: Pick<Link, "noteOutage">;
  readonly inputs: Pick<InputCache, "invalidate">;
  readonly ticks: Ticks;
  readonly pins: ReadonlyMap<number, RemotePin>;
  readonly warn: (message: string) => void;
}

/** Follows the node's pin changes while any program watches a pin. */
export class EdgeStream {
  readonly #components: Components;
  #stream: { readonly close: () => void; readonly live: Promise<void> } | undefined;

  constructor(components: Components) {
    this.#components = components;
  }

  /** Resolves once edges are being reported. @throws MeshError if the mesh refuses the stream; the signal's reason */
  open(signal: AbortSignal): Promise<void> {
    this.#stream ??= this.#follow();
    return abortable(this.#stream.live, signal);
  }

  close(): void {
    this.#stream?.close();
    this.#stream = undefined;
  }

  #follow() {
    const { node, link, warn } = this.#components;
    const live = Promise.withResolvers<void>();
    let wasLive = false;
    const stream = node.follow({
      onChanges: (changes, coalesced) => {
        if (coalesced > 0) warn("Some edges were lost because the connection could not keep up");
        this.#deliver(changes);
      },
      // Edges during a gap are not sent later. After an outage, each pin reads its level again.
      onInterruption: () => link.noteOutage(),
      onStatus: (status) => {
        if (status.state === "live") {
          if (wasLive) link.noteOutage();
          wasLive = true;
          live.resolve();
        } else if (status.state === "closed" && status.error !== null) {
          warn(`Edges are not reported: ${status.error.message}`);
          this.#stream = undefined;
          live.reject(status.error);
        } else if (status.state === "closed") {
          live.resolve();
        }
      },
    });
    return { close: () => stream.close(), live: live.promise };
  }

  #deliver(changes: readonly GpioChange[]): void {
    const { inputs, pins, ticks } = this.#components;
    // A program's callback may read this pin or another, as for a rotary encoder, and must not get a level from before the edge.
    if (changes.some(({ gpio }) => pins.has(gpio))) inputs.invalidate();
    const lastEdge = changes.findLast((change) => change.kernelTimestampNs !== null)?.kernelTimestampNs;
    if (typeof lastEdge === "string") ticks.align(lastEdge);
    for (const change of changes) {
      const { gpio, kernelTimestampNs } = change;
      const tick = kernelTimestampNs === null ? ticks.now() : ticks.ofEdge(kernelTimestampNs);
      pins.get(gpio)?.onChange(change, tick);
    }
  }
}
