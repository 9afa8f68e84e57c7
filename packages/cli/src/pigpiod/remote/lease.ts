import type { GpioMode } from "@pi-controller/hardware/schemas";
import { errorMessage, SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Grant, Held, RemoteNode } from "./remote-node.ts";

interface Components {
  readonly node: Pick<RemoteNode, "hold" | "release">;
  readonly warn: (message: string) => void;
}

export function isLeaseGone(error: unknown): boolean {
  return error instanceof MeshError && (error.code === "ABORTED" || error.code === "NOT_FOUND");
}

/** The reservation of one pin or device, which is made on first use, and again after it was lost. */
export class Lease {
  readonly resource: string;
  readonly #components: Components;
  readonly #mode: () => GpioMode;
  readonly #queue = new SerialQueue();
  /** The latest reservation, until it has been released. */
  #held: Held | undefined;
  #wasRevoked = false;

  /** @param mode gives the mode that each reservation starts in */
  constructor(components: Components, resource: string, mode: () => GpioMode) {
    this.#components = components;
    this.resource = resource;
    this.#mode = mode;
  }

  /** The id of the reservation, while it is held. */
  get id(): string | undefined {
    return this.#held?.isHeld === true ? this.#held.view.id : undefined;
  }

  /** Whether somebody ended the latest reservation before its time, for example by a forced release. */
  get wasRevoked(): boolean {
    return this.#wasRevoked;
  }

  /** Runs `action`, after reserving if necessary. @throws MeshError as the action, or as `RemoteNode.hold` */
  async use<T>(action: (grant: Grant) => Promise<T>): Promise<T> {
    const held = this.#held?.isHeld === true ? this.#held : await this.#queue.run(() => this.#reserve());
    try {
      return await action(held.view);
    } catch (error) {
      if (isLeaseGone(error) && held.isHeld) {
        this.#wasRevoked = true;
        held.letGo();
      }
      throw error;
    }
  }

  /** Never rejects: if the node does not answer, the lease expires. */
  async release(): Promise<void> {
    await this.#queue
      .run(() => this.#release())
      .catch((error: unknown) =>
        this.#components.warn(
          `${this.resource} stays reserved until its lease expires: ${errorMessage(error)}`,
        ),
      );
  }

  async #reserve(): Promise<Held> {
    if (this.#held?.isHeld === true) return this.#held;
    // A lease ends here a little earlier than at the node, where the old one would be in the way.
    await this.#release();
    this.#held = await this.#components.node.hold(this.resource, this.#mode(), (reason) => {
      this.#wasRevoked = reason.code !== "DEADLINE_EXCEEDED";
      this.#components.warn(`Lost the reservation of ${this.resource}: ${reason.message}`);
    });
    this.#wasRevoked = false;
    return this.#held;
  }

  async #release(): Promise<void> {
    if (this.#held === undefined) return;
    this.#held.letGo();
    await this.#components.node.release(this.#held.view).catch((error: unknown) => {
      if (!isLeaseGone(error)) throw error;
    });
    this.#held = undefined;
  }
}
