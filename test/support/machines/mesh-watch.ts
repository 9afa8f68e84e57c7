import type { GpioPage } from "@pi-controller/pins/contract";
import { bearer, type MeshAccess } from "../../../scripts/mesh-setup.ts";
import { askItself } from "./installed-peer.ts";
import type { Machine } from "./machine.ts";

const EVERY_MS = 250;

/** Asks all machines for the pins of the mesh, again and again: a load, and a witness of what they answer. */
export class MeshWatch {
  /** Time in which no machine had an answer. */
  longestSilenceMs = 0;
  answers = 0;
  /** Levels of all pins, as anybody has shown them. */
  readonly levels = new Set<string>();
  readonly #ended: Promise<unknown>;
  #isRunning = true;
  #heardMs = performance.now();

  constructor(machines: readonly Machine[], access: MeshAccess) {
    this.#ended = Promise.all(machines.map((machine) => this.#follow(machine, access)));
  }

  async end(): Promise<void> {
    this.#isRunning = false;
    await this.#ended;
    this.#hear();
  }

  async #follow(machine: Machine, access: MeshAccess): Promise<void> {
    while (this.#isRunning) {
      const answer = await askItself(machine)("/api/v1/gpio", { headers: bearer(access) }).catch(
        () => undefined,
      );
      if (answer?.status === 200) {
        this.#hear();
        this.answers++;
        for (const { observed } of (answer.body as GpioPage).items) {
          if (observed.value?.level) this.levels.add(observed.value.level);
        }
      }
      await new Promise((wake) => setTimeout(wake, EVERY_MS));
    }
  }

  #hear(): void {
    const nowMs = performance.now();
    this.longestSilenceMs = Math.max(this.longestSilenceMs, nowMs - this.#heardMs);
    this.#heardMs = nowMs;
  }
}
