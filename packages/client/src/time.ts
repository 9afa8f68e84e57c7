/**
 * Port: the clock and random numbers that a client needs. They are a subset of the peer's own Clock and Random,
 * so that a test can hand in a virtual clock; a browser gets {@link hostClock} and {@link hostRandom}.
 */
export interface ClientClock {
  /** Monotonic time in ms from an arbitrary start. */
  monotonic(): number;
  /** Calls back once, no sooner than `delayMs` from now. */
  setTimer(callback: () => void, delayMs: number): { cancel(): void };
}

export interface ClientRandom {
  /** A number in [0, 1). */
  next(): number;
}

/** The clock of the browser or of Node. Its timers keep a Node process alive, because a caller is waiting. */
export const hostClock: ClientClock = {
  monotonic: () => performance.now(),
  setTimer(callback, delayMs) {
    const timer = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};

export const hostRandom: ClientRandom = { next: () => Math.random() };

/** Not a secret: it only has to differ from the user's other ids. It has 8 to 21 letters and digits. */
export function randomId(random: ClientRandom): string {
  const word = () => Math.floor(random.next() * 2 ** 32).toString(36);
  return `${word()}${word()}${word()}`.padEnd(8, "0");
}
