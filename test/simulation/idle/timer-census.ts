import { AsyncLocalStorage, createHook } from "node:async_hooks";
import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import { getCallSites } from "node:util";
import type { Timer } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { onTestFinished, vi } from "vitest";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const PRODUCT = /^(packages|peer)\//;
/** Helpers that set timers for their callers. */
const TIMER_HELPERS = /^packages\/core\/runtime\/|\/pausable-clock\.ts$/;
/** Simulated disks and links, which are not part of a peer. */
const TEST_DOUBLES = /\/testing[/-]/;
const LIBRARY = /.*node_modules\/((?:@[^/]+\/)?[^/]+)/;
const STACK_DEPTH = 20;

/** Counts the timers that fire on virtual clocks, by the product's file that set them. Restore the mocks afterwards. */
export class TimerCensus {
  readonly #fired = new Map<string, number>();
  readonly #pending = new Set<{ readonly source: string }>();
  /** A repeating timer sets itself again with no caller on the stack, so it inherits its source. */
  readonly #source = new AsyncLocalStorage<string>();

  /** Call this before anything sets a timer. */
  install(): void {
    const original = Object.getOwnPropertyDescriptor(VirtualClock.prototype, "setTimer")
      ?.value as VirtualClock["setTimer"];
    const setCounted = this.#setCounted.bind(this);
    vi.spyOn(VirtualClock.prototype, "setTimer").mockImplementation(function (
      this: VirtualClock,
      callback,
      delayMs,
    ) {
      return setCounted(callback, (counted) => original.call(this, counted, delayMs));
    });
  }

  /** @returns how many timers of each file fire while the clock advances; 0 for a file whose timers are due later */
  async count(clock: VirtualClock, durationMs: number): Promise<ReadonlyMap<string, number>> {
    this.#fired.clear();
    await clock.advance(durationMs);
    for (const { source } of this.#pending) this.#fired.set(source, this.#fired.get(source) ?? 0);
    return new Map([...this.#fired].filter(([file]) => !TEST_DOUBLES.test(file)));
  }

  #setCounted(callback: () => void, setTimer: (callback: () => void) => Timer): Timer {
    const source = callingFile() ?? this.#source.getStore() ?? "unknown";
    const entry = { source };
    this.#pending.add(entry);
    const timer = setTimer(() => {
      this.#pending.delete(entry);
      this.#fired.set(source, (this.#fired.get(source) ?? 0) + 1);
      this.#source.run(source, callback);
    });
    return {
      cancel: () => {
        this.#pending.delete(entry);
        timer.cancel();
      },
    };
  }
}

/**
 * Tracks the timers that bypass the clock until the test ends, such as those of libraries and of Node's servers.
 *
 * @returns lists the files and libraries that have such a timer pending
 */
export function trackNativeTimers(): () => string[] {
  const pending = new Map<number, string>();
  const hook = createHook({
    init(id, type) {
      const [file = ""] = type === "Timeout" ? stackFiles() : [];
      const source = LIBRARY.exec(file)?.[1] ?? file;
      if (!/^$|^(test|scripts)\/|vitest/.test(source)) pending.set(id, source);
    },
    destroy: (id) => void pending.delete(id),
  }).enable();
  onTestFinished(() => void hook.disable());
  return () => [...new Set(pending.values())];
}

function callingFile(): string | undefined {
  return stackFiles().find((file) => PRODUCT.test(file) && !TIMER_HELPERS.test(file));
}

/** The callers' files in the repository, innermost first. */
function stackFiles(): string[] {
  return getCallSites(STACK_DEPTH)
    .map(({ scriptName }) => scriptName.replace(/^file:\/\//, ""))
    .filter((path) => path.startsWith(ROOT) && path !== import.meta.filename)
    .map((path) => relative(ROOT, path));
}
