import type { CallContext } from "@pi-controller/procedures";
import type { Clock } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { I2cDeviceSpec } from "../contract/index.ts";
import type { Grant, MeshPinsPort } from "../ports.ts";

/** Less than the interval at which `NodePins` refreshes, so that each such refresh leads to a probe. */
const FRESH_FOR_MS = 10_000;
const NO_ANSWER = "The device does not answer. Check its wiring and address";

export interface Probe {
  /** Undefined if the device answers. */
  readonly problem: string | undefined;
  /** When the device last answered this leader, in ISO 8601. */
  readonly answeredAt: string | undefined;
}

export interface DeviceProbesComponents {
  readonly pins: Pick<MeshPinsPort, "i2c" | "probe">;
  readonly clock: Clock;
  readonly context: () => CallContext;
}

/** Finds out whether a node's I2C devices answer. A result is reused, because any change on that node reconciles all its objects. */
export class DeviceProbes {
  readonly #components: DeviceProbesComponents;
  readonly #node: NodeId;
  /** By the id of the reservation. */
  readonly #last = new Map<string, Probe & { readonly atMs: number }>();

  constructor(components: DeviceProbesComponents, node: NodeId) {
    this.#components = components;
    this.#node = node;
  }

  /** @throws MeshError if the node or its bus does not respond, or the reservation has ended */
  async probe(
    grant: Grant,
    spec: I2cDeviceSpec,
    { mayReuse }: { readonly mayReuse: boolean },
  ): Promise<Probe> {
    const { clock } = this.#components;
    const last = this.#last.get(grant.id);
    const atMs = clock.monotonic();
    if (mayReuse && last !== undefined && atMs - last.atMs < FRESH_FOR_MS) return last;
    const problem = await this.#problemOf(grant, spec);
    const answeredAt = problem === undefined ? new Date(clock.now()).toISOString() : last?.answeredAt;
    this.#last.set(grant.id, { problem, answeredAt, atMs });
    return { problem, answeredAt };
  }

  /** Forgets the devices of all other reservations. */
  keep(ids: readonly string[]): void {
    for (const id of this.#last.keys()) if (!ids.includes(id)) this.#last.delete(id);
  }

  /** @returns undefined if the device answers */
  async #problemOf(grant: Grant, { address, bus }: I2cDeviceSpec): Promise<string | undefined> {
    const { context, pins } = this.#components;
    // A read could take a measurement or an interrupt flag from the device, so its address is tried first.
    const isAcknowledged = await pins
      .probe(this.#node, { bus, address: Number(address) }, context())
      .catch((error: unknown) => (cannotProbe(error) ? false : Promise.reject(error)));
    if (isAcknowledged) return undefined;
    try {
      await pins.i2c(this.#node, grant, [{ op: "read", length: 1 }], context());
      return undefined;
    } catch (error) {
      if (!(error instanceof MeshError) || error.code === "ABORTED") throw error;
      // Other errors name their cause, such as a bus that is turned off.
      return error.code === "UNAVAILABLE" ? NO_ANSWER : error.message;
    }
  }
}

/** Whether the node lacks the bus, or has a controller that cannot scan. */
function cannotProbe(error: unknown): boolean {
  return error instanceof MeshError && ["NOT_FOUND", "UNIMPLEMENTED"].includes(error.code);
}
