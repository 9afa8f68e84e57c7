import { pick, type Random } from "@pi-controller/runtime";
import { Loops } from "../../nemesis/loops.ts";
import type { Member, SoakMesh } from "./mesh.ts";

/** What an activity works with in one turn. */
export interface Turn {
  readonly mesh: SoakMesh;
  /** Counts from 0. */
  readonly number: number;
  readonly anyMember: () => Member;
  /** Shortened by the workload's speed, and cut short at its end. */
  readonly pause: (ms: number) => Promise<void>;
}

/** Something that users do again and again. It must not add to the live data without bound. */
export interface Activity {
  readonly name: string;
  /** The mean pause between two turns. */
  readonly everyMs: number;
  readonly run: (turn: Turn) => Promise<unknown>;
}

export interface WorkloadOptions {
  readonly mesh: SoakMesh;
  readonly random: Random;
  /** Divides all pauses. */
  readonly speed: number;
  readonly onFailure: (activity: string, error: unknown) => void;
}

/** Runs activities side by side. A turn ends at its first failed call, and the next one starts as usual. */
export class Workload {
  turns = 0;
  failures = 0;
  readonly #options: WorkloadOptions;
  readonly #loops = new Loops();

  constructor(options: WorkloadOptions) {
    this.#options = options;
  }

  begin({ everyMs, name, run }: Activity): void {
    const { mesh, onFailure, random, speed } = this.#options;
    const pause = (ms: number) => this.#loops.pause(ms / speed);
    const anyMember = () => pick(random, mesh.members) as Member;
    let number = 0;
    this.#loops.begin(async () => {
      await pause(everyMs * (0.5 + random.next()));
      if (!this.#loops.goOn) return;
      this.turns++;
      try {
        await run({ mesh, number: number++, anyMember, pause });
      } catch (error) {
        this.failures++;
        onFailure(name, error);
      }
    });
  }

  end(): Promise<void> {
    return this.#loops.end();
  }
}
