import { answerRequest, type IncomingRequest } from "@pi-controller/mesh";
import { Emitter, sleepUntilWoken } from "@pi-controller/runtime";
import type { DevicesContext } from "../ports.ts";
import { MAX_CHANGES, type StatesAnswer, statesMethod, WAIT_MS } from "../remote/protocol.ts";

type Change = StatesAnswer["states"][number];

export interface StateLogComponents extends Pick<DevicesContext, "clock" | "logger" | "newId"> {
  readonly currentStates: () => Change[];
}

/** The latest changes of this node's devices, so that a watcher on another node sees even a short press of a button. */
export class StateLog {
  readonly #components: StateLogComponents;
  readonly #added: Emitter<void>;
  #changes: Change[] = [];
  #total = 0;
  /** Cursors of another generation get all current states. */
  #generation: string;

  constructor(components: StateLogComponents) {
    this.#components = components;
    this.#added = new Emitter((error) => components.logger.error({ error }, "Failed to notify a watcher"));
    this.#generation = components.newId();
  }

  add(name: string, state: Change[1]): void {
    if (this.#changes.push([name, state]) > MAX_CHANGES) this.#changes.shift();
    this.#total++;
    this.#added.emit();
  }

  /** Makes all readers start over, so that they forget a deleted device. */
  reset(): void {
    this.#generation = this.#components.newId();
    this.#changes = [];
    this.#added.emit();
  }

  /** Answers another node's request. @throws MeshError INVALID_ARGUMENT */
  answer({ payload, signal }: IncomingRequest): Promise<Uint8Array> {
    return answerRequest(statesMethod, payload, async ({ cursor = "" }) => {
      if (cursor === this.#cursor) {
        await sleepUntilWoken(this.#components.clock, WAIT_MS, (wake) => this.#added.on(wake), signal);
      }
      return this.#since(cursor);
    });
  }

  get #cursor(): string {
    return `${this.#generation}.${this.#total}`;
  }

  #since(cursor: string): StatesAnswer {
    const [generation, seen] = cursor.split(".");
    const missed = this.#total - Number(seen);
    const isKept = generation === this.#generation && missed >= 0 && missed <= this.#changes.length;
    const states = isKept
      ? this.#changes.slice(this.#changes.length - missed)
      : this.#components.currentStates();
    return { cursor: this.#cursor, isComplete: !isKept, states };
  }
}
