import { AsyncLocalStorage } from "node:async_hooks";
import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import { getCallSites } from "node:util";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { vi } from "vitest";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const PRODUCT = /^(packages|peer)\//;
/** Helpers that set timers for their callers. */
const TIMER_HELPERS = /^packages\/core\/runtime\/|\/pausable-clock\.ts$/;
/** Simulated boards, disks and links, whose timers a real machine does not have. */
const SIMULATED = /\/(simulated|testing)[/-]/;
const STACK_DEPTH = 20;

/** Counts the timers that fire on virtual clocks, by the product's file that set them. Restore the mocks afterwards. */
export class TimerCensus {
  readonly #fired = new Map<string, number>();
  /** A repeating timer sets itself again with no caller on the stack, so it inherits its source. */
  readonly #source = new AsyncLocalStorage<string>();

  /** Call this before anything sets a timer. */
  install(): void {
    const original = Object.getOwnPropertyDescriptor(VirtualClock.prototype, "setTimer")
      ?.value as VirtualClock["setTimer"];
    const counted = (callback: () => void) => this.#counted(callback);
    vi.spyOn(VirtualClock.prototype, "setTimer").mockImplementation(function (
      this: VirtualClock,
      callback,
      delayMs,
    ) {
      return original.call(this, counted(callback), delayMs);
    });
  }

  /** @returns how many timers of each file fire while the clock advances */
  async count(clock: VirtualClock, durationMs: number): Promise<ReadonlyMap<string, number>> {
    this.#fired.clear();
    await clock.advance(durationMs);
    return new Map([...this.#fired].filter(([file]) => !SIMULATED.test(file)));
  }

  #counted(callback: () => void): () => void {
    const source = callingFile() ?? this.#source.getStore() ?? "unknown";
    return () => {
      this.#fired.set(source, (this.#fired.get(source) ?? 0) + 1);
      this.#source.run(source, callback);
    };
  }
}

function callingFile(): string | undefined {
  return getCallSites(STACK_DEPTH)
    .map(({ scriptName }) => scriptName.replace(/^file:\/\//, ""))
    .filter((path) => path.startsWith(ROOT))
    .map((path) => relative(ROOT, path))
    .find((file) => PRODUCT.test(file) && !TIMER_HELPERS.test(file));
}
