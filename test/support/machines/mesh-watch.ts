import { setTimeout as sleep } from "node:timers/promises";
import type { GpioPage } from "@pi-controller/pins/contract";
import { bearer, type MeshAccess } from "../../../scripts/mesh-setup.ts";
import { askItself } from "./installed-peer.ts";
import type { Machine } from "./machine.ts";

const PAUSE_MS = 500;

/** Asks all machines for the pins of the mesh, round after round, and records what they answer. */
export class MeshWatch {
  rounds = 0;
  /** Rounds in which no machine answered. */
  silentRounds = 0;
  /** Every level that any node has reported for any pin. */
  readonly levels = new Set<string>();
  readonly #ended: Promise<void>;
  #isRunning = true;

  constructor(machines: readonly Machine[], access: MeshAccess) {
    this.#ended = this.#follow(machines, access);
  }

  async end(): Promise<void> {
    this.#isRunning = false;
    await this.#ended;
  }

  async #follow(machines: readonly Machine[], access: MeshAccess): Promise<void> {
    while (this.#isRunning) {
      const answered = await Promise.all(machines.map((machine) => this.#ask(machine, access)));
      this.rounds++;
      if (!answered.includes(true)) this.silentRounds++;
      await sleep(PAUSE_MS);
    }
  }

  /** @returns whether the machine has answered */
  async #ask(machine: Machine, access: MeshAccess): Promise<boolean> {
    const answer = await askItself(machine)("/api/v2/pins", { headers: bearer(access) }).catch(
      () => undefined,
    );
    if (answer?.status !== 200) return false;
    for (const { observed } of (answer.body as GpioPage).items) {
      if (observed.value?.level) this.levels.add(observed.value.level);
    }
    return true;
  }
}
