import { defineCollection } from "@pi-controller/document";
import { pick, type Timer } from "@pi-controller/runtime";
import * as z from "zod";
import type { World } from "../world/world.ts";
import type { Workload } from "./workload.ts";

/** Records that are written once and never deleted, so that no later write hides the loss of one. */
export const notesCollection = defineCollection({
  name: "notes",
  backup: { omitted: "transient" },
  schema: z.object({ id: z.string() }),
});

/** Machines add notes to the mesh document, each under a new key. */
export class Notes implements Workload {
  readonly name = "notes";
  readonly #intervalMs: number;
  #timer: Timer | undefined;

  /** @param options.intervalMs between two notes, of all machines together */
  constructor(options: { readonly intervalMs: number }) {
    this.#intervalMs = options.intervalMs;
  }

  begin(world: World): void {
    const random = world.random("notes");
    let count = 0;
    const step = () => {
      this.#timer = world.clock.setTimer(step, this.#intervalMs);
      const running = world.machines.filter(({ isRunning }) => isRunning);
      const machine = pick(random, running);
      const id = `${machine?.name}-${++count}`;
      const notes = machine?.peer?.core.documents.mesh.collection(notesCollection);
      // A refused note was never stored, so nothing is expected of it.
      notes?.put(id, { id }).catch(() => undefined);
    };
    step();
  }

  end(): void {
    this.#timer?.cancel();
  }
}
