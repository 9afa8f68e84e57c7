import { type Clock, errorMessage, sleep } from "@pi-controller/runtime";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import { isLeaseGone } from "./lease.ts";
import type { RemoteNode } from "./remote-node.ts";

interface Components {
  readonly node: Pick<RemoteNode, "board" | "probe">;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

/** How long a command waits for the node: enough for a reboot. */
const MAX_WAIT_MS = 120_000;
const RECHECK_MS = 100;
/** A node that has just started needs a moment to learn of the emergency stops that it missed. */
const SETTLE_MS = 1_500;
/** Faulty hardware fails with the same codes as a lost connection, but does so while the node answers. */
const MAX_FAILURES = 3;
const UNREACHABLE: readonly ErrorCode[] = ["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"];

export function isUnreachable(error: unknown): boolean {
  return (
    error instanceof MeshError &&
    (UNREACHABLE.includes(error.code) || error.details.retryAfterMs !== undefined)
  );
}

/** Tracks whether the node can be reached, and holds commands back while it cannot. */
export class Link {
  readonly #components: Components;
  #outages = 0;
  #isUp = true;
  /** When a node that was down first answered again. */
  #backSinceMs: number | undefined;
  #lastStopAt: string | undefined;

  constructor(components: Components) {
    this.#components = components;
    this.#lastStopAt = components.node.board.lastStopAt;
  }

  /** Rises whenever the node may have restarted, and so lost what was set before. */
  get outages(): number {
    return this.#outages;
  }

  /** The time of the node's latest emergency stop, as of the last probe. */
  get lastStopAt(): string | undefined {
    return this.#lastStopAt;
  }

  noteOutage(): void {
    this.#outages++;
  }

  /** Asks the node. It counts as down until a later probe succeeds. @returns whether it is up */
  async probe(): Promise<boolean> {
    const { node, clock, warn } = this.#components;
    try {
      this.#lastStopAt = (await node.probe()).lastStopAt;
    } catch (error) {
      if (this.#isUp) warn(`Lost contact with ${node.board.nodeName}: ${errorMessage(error)}`);
      this.#isUp = false;
      this.#backSinceMs = undefined;
      this.noteOutage();
      return false;
    }
    if (this.#isUp) return true;
    this.#backSinceMs ??= clock.monotonic();
    this.#isUp = clock.monotonic() - this.#backSinceMs >= SETTLE_MS;
    if (this.#isUp) warn(`${node.board.nodeName} is responding again`);
    return this.#isUp;
  }

  /** Waits while the node is known to be unreachable. @throws MeshError after two minutes; the signal's reason */
  async #whenUp(signal: AbortSignal): Promise<void> {
    const { clock, node } = this.#components;
    const deadlineMs = clock.monotonic() + MAX_WAIT_MS;
    while (!this.#isUp) {
      if (clock.monotonic() >= deadlineMs)
        throw new MeshError("UNAVAILABLE", `${node.board.nodeName} is not responding`);
      await sleep(clock, RECHECK_MS, signal);
    }
  }

  /** Runs an action that is safe to repeat, and repeats it after an outage. @throws as the action and `#whenUp` */
  async persist<T>(action: () => Promise<T>, signal: AbortSignal): Promise<T> {
    let failures = 0;
    for (;;) {
      await this.#whenUp(signal);
      try {
        return await action();
      } catch (error) {
        if (!isUnreachable(error) && !isLeaseGone(error)) throw error;
        if (isUnreachable(error)) this.noteOutage();
        if ((await this.probe()) && ++failures === MAX_FAILURES) throw error;
      }
    }
  }
}
