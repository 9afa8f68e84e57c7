import type { ClientClock } from "@pi-controller/client";
import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";

/** Port: time, as far as the page needs it; tests drive it by hand. */
export interface PageClock extends ClientClock {
  /** Wall clock of the browser, in ms since 1970. Never compared with a peer's. */
  now(): number;
}

/** The browser's own. */
export const browserClock: PageClock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  setTimer(callback, delayMs) {
    const timer = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};

/** Port: whether somebody can see the page. */
export interface Visibility {
  visible(): boolean;
  /** @returns a function that ends it */
  onChange(callback: () => void): () => void;
}

/** The browser tab's own. */
export const tabVisibility: Visibility = {
  visible: () => document.visibilityState === "visible",
  onChange(callback) {
    document.addEventListener("visibilitychange", callback);
    return () => document.removeEventListener("visibilitychange", callback);
  },
};

const SECOND_MS = 1000;
const ticks = signal(0);
/** How many components watch; the one timer runs only while somebody does. */
let watchers = 0;
let timer: ReturnType<typeof setInterval> | undefined;

/**
 * Renders the component again every second, for what counts up or down.
 *
 * @returns monotonic time in ms
 */
export function useSecond(): number {
  useEffect(() => {
    watchers += 1;
    timer ??= setInterval(() => {
      ticks.value += 1;
    }, SECOND_MS);
    return () => {
      watchers -= 1;
      if (watchers > 0) return;
      clearInterval(timer);
      timer = undefined;
    };
  }, []);
  // Read, so that the component depends on it.
  void ticks.value;
  return browserClock.monotonic();
}

/** Calls back once `dependencies` have stayed the same for `delayMs`; null: not at all. */
export function useTimeout(
  callback: () => void,
  delayMs: number | null,
  dependencies: readonly unknown[],
): void {
  useEffect(() => {
    if (delayMs === null) return;
    const timeout = setTimeout(callback, delayMs);
    return () => clearTimeout(timeout);
  }, dependencies);
}
