import type { DeviceState } from "@pi-controller/device-model";
import { MAX_RECORD_LENGTH } from "@pi-controller/document";
import { SingleTimer } from "@pi-controller/runtime";
import { HOUR_MS, MINUTE_MS } from "@pi-controller/schema";
import type { OwnedDevice } from "../owner-procedures.ts";
import type { DevicesContext } from "../ports.ts";
import { READINGS_KEY, readingsCollection } from "../records.ts";
import { unitsOf } from "../remote/protocol.ts";

interface Components extends Pick<DevicesContext, "clock" | "documents" | "logger" | "membership" | "now"> {
  readonly devices: () => readonly OwnedDevice[];
}

/** Every node writes each publication to its card. */
const EVERY_MS = 6 * HOUR_MS;
/** After a start, and for a new device. Those that are added together share one write. */
const FIRST_AFTER_MS = MINUTE_MS;

/** Copies the values of this node's devices into its document now and then, so that other nodes can show them while it is down. */
export class ReadingsPublisher {
  readonly #components: Components;
  readonly #timer: SingleTimer;
  /** The devices that have had a value since the start. */
  readonly #known = new Set<string>();
  #isStopped = false;

  constructor(components: Components) {
    this.#components = components;
    this.#timer = new SingleTimer(components.clock, () => void this.publish());
  }

  /** Never rejects. */
  publish(): Promise<void> {
    return this.#publish().catch((error: unknown) =>
      this.#components.logger.debug({ error }, "Could not publish the readings of this node's devices"),
    );
  }

  onState(name: string, { status }: DeviceState): void {
    if (this.#isStopped || status !== "ok") return;
    if (this.#known.has(name)) return this.#timer.ensure(EVERY_MS);
    this.#known.add(name);
    this.#timer.set(FIRST_AFTER_MS);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer.cancel();
  }

  async #publish(): Promise<void> {
    const { devices, documents, membership, now } = this.#components;
    if (membership.all().length < 2) return;
    let room = MAX_RECORD_LENGTH / 2;
    const readings = devices()
      .filter(({ state }) => Object.keys(state.values).length > 0)
      // A move off a dead node continues a counter from here, so counters are the last to be left out.
      .toSorted((one, other) => Number(isCounter(other)) - Number(isCounter(one)))
      .map(({ record, state }) => ({
        name: record.name,
        units: unitsOf(record),
        values: { ...state.values },
      }))
      .filter((reading) => {
        room -= JSON.stringify(reading).length;
        return room >= 0;
      });
    await documents.own.collection(readingsCollection).put(READINGS_KEY, { atMs: now(), readings });
  }
}

function isCounter({ record }: OwnedDevice): boolean {
  return record.settings.kind === "counter";
}
