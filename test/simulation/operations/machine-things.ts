import { type StepAction, StepFailure, stepAction } from "@pi-controller/operations";
import { sleep } from "@pi-controller/runtime";
import * as z from "zod";

/** How long it takes to make one, or to take it away. */
const TAKES_MS = 2_000;

/** The things that operation steps create on one machine. They persist while no process runs. */
export class MachineThings {
  readonly #things = new Map<string, "half" | "whole">();
  readonly #acting = new Set<string>();
  readonly #onViolation: (text: string) => void;

  constructor(onViolation: (text: string) => void) {
    this.#onViolation = onViolation;
  }

  get(name: string): "half" | "whole" | undefined {
    return this.#things.get(name);
  }

  /** Whatever acted here is gone. */
  processEnded(): void {
    this.#acting.clear();
  }

  action(): StepAction {
    return stepAction({
      name: "things.make",
      input: z.object({ name: z.string(), breaks: z.boolean() }),
      isDone: async ({ name }) => this.#things.get(name) === "whole",
      run: async ({ breaks, name }, { clock, signal }) => {
        await this.#act(name, async () => {
          this.#things.set(name, "half");
          await sleep(clock, TAKES_MS, signal);
          if (breaks) throw new StepFailure("It broke");
          this.#things.set(name, "whole");
        });
      },
      undo: async ({ name }, { clock, signal }) => {
        await this.#act(name, async () => {
          await sleep(clock, TAKES_MS, signal);
          this.#things.delete(name);
        });
      },
    });
  }

  async #act(name: string, act: () => Promise<void>): Promise<void> {
    if (this.#acting.has(name)) this.#onViolation(`${name} is worked on twice at once`);
    this.#acting.add(name);
    try {
      await act();
    } finally {
      this.#acting.delete(name);
    }
  }
}
