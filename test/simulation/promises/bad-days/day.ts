import { errorMessage } from "@pi-controller/runtime";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "@pi-controller/schema";
import { type Home } from "./home.ts";
import { Refusal } from "./http.ts";
import { expectBrokenListed, expectRecovered, listedKeys } from "./problems.ts";
import type { Plot, Step, Story, TroubleKind } from "./story.ts";

/** The only answer that leaves open whether a change was made. */
const TIMED_OUT = 504;
const INTERNAL_ERROR = 500;

const PROBLEMS = { title: "the list of problems" };

interface Thread {
  readonly story: Story;
  readonly plot: Plot;
  /** The changes that may be the latest: more than one after a timeout. */
  steps: readonly Step[];
}

/** Takes stories through a day, side by side. A story that fails drops out, and the others go on. */
export class Day {
  /** By the story's title. */
  readonly failures = new Map<string, string>();
  readonly #home: Home;
  readonly #threads: Thread[] = [];
  #problemsBefore: readonly string[] = [];

  constructor(home: Home) {
    this.#home = home;
  }

  async begin(stories: readonly Story[]): Promise<void> {
    for (const story of stories) {
      await this.#attempt(story, "at the beginning", async () => {
        const plot = await story.begin(this.#home);
        await plot.change(0);
        this.#threads.push({ story, plot, steps: [0] });
      });
    }
    // A crash may lose the last 15 minutes of history.
    await this.#home.wait(5_000);
    await this.#home.skip(HOUR_MS / 2);
    await this.#home.wait(10_000);
    await this.check("before the trouble");
    this.#problemsBefore = await listedKeys(this.#home.first);
  }

  /** Makes each story's second change, and checks the list of problems. @param options.after runs as soon as a change has been answered */
  async change({
    after,
    mayBeRefused = false,
  }: {
    after?: () => Promise<void>;
    mayBeRefused?: boolean;
  } = {}): Promise<void> {
    for (const thread of this.#threads) {
      await this.#attempt(thread.story, "in the second change", async () => {
        try {
          await thread.plot.change(1);
          thread.steps = [1];
        } catch (error) {
          if (!mayBeRefused || !(error instanceof Refusal) || error.status === INTERNAL_ERROR) throw error;
          this.#home.note(`refused: ${error.message}`);
          if (error.status === TIMED_OUT) thread.steps = [0, 1];
        }
        await after?.();
      });
    }
    await this.#attempt(PROBLEMS, "during the trouble", () =>
      expectBrokenListed(this.#home, this.#home.entry),
    );
  }

  /** Checks that the features work on the shed while the trouble lasts. */
  checkDuring(kind: TroubleKind): Promise<void> {
    return this.#forEach("during the trouble", async (thread) => {
      if (thread.story.pauses?.[kind] !== undefined) return;
      const step = await this.#shownStep(thread, [this.#home.shed]);
      await thread.plot.works?.(step);
    });
  }

  /** Checks that all nodes show the latest confirmed changes, and that the features work. */
  check(when: string): Promise<void> {
    return this.#forEach(when, async (thread) => {
      const step = await this.#shownStep(thread, this.#home.pis);
      await thread.plot.works?.(step);
    });
  }

  async end(): Promise<void> {
    await this.#home.untilWhole();
    // A refused change may be waiting for a retry.
    await this.#home.wait(MINUTE_MS);
    await this.check("after the trouble");
    for (const thread of this.#threads) {
      await this.#attempt(thread.story, "in the last change", () => thread.plot.change(2));
      thread.steps = [2];
    }
    await this.check("after the last change");
    await this.#attempt(PROBLEMS, "after the trouble", () =>
      expectRecovered(this.#home, this.#problemsBefore),
    );
    await this.#home.skip(DAY_MS - (this.#home.clock.now() % DAY_MS) + 8 * HOUR_MS);
    await this.#home.wait(MINUTE_MS - 5_000);
    await this.#forEach("on the next morning", async ({ plot }) => plot.nextMorning?.());
  }

  #shownStep({ plot, steps }: Thread, pis: Home["pis"]): Promise<Step> {
    async function shown(step: Step): Promise<Step> {
      for (const pi of pis) await plot.shows(pi, step);
      return step;
    }
    return this.#home.until(() =>
      Promise.any(steps.map(shown)).catch(({ errors }: AggregateError) => Promise.reject(errors[0])),
    );
  }

  async #forEach(when: string, work: (thread: Thread) => Promise<unknown>): Promise<void> {
    this.#home.note(`checking ${when}`);
    await Promise.all(this.#threads.map((thread) => this.#attempt(thread.story, when, () => work(thread))));
  }

  async #attempt({ title }: Pick<Story, "title">, when: string, work: () => Promise<unknown>): Promise<void> {
    if (this.failures.has(title)) return;
    try {
      await work();
    } catch (error) {
      const { actual, expected, stack = "" } = error as Error & { actual?: unknown; expected?: unknown };
      const place = /stories\/[\w-]+\.ts:\d+/.exec(stack)?.[0] ?? "";
      const failure = `${when}: ${errorMessage(error)} ${place} ${JSON.stringify({ expected, actual })}`;
      this.failures.set(title, failure);
      this.#home.note(`FAILED ${title}, ${failure}`);
    }
  }
}
