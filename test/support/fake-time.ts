import { existsSync, renameSync, writeFileSync } from "node:fs";

const LIBRARIES = ["x86_64-linux-gnu", "aarch64-linux-gnu"].map(
  (machine) => `/usr/lib/${machine}/faketime/libfaketimeMT.so.1`,
);

/** Path of libfaketime, which fakes a process's clock. */
export const fakeTimeLibrary = LIBRARIES.find((path) => existsSync(path));

/**
 * Environment variables for a process with a fake clock.
 *
 * @param time in libfaketime's format: `+31d` is a month ahead, `+0 x4` four times as fast
 * @returns no change of time if libfaketime is missing
 */
export function atTime(time: string): Readonly<Record<string, string>> {
  return fakeTimeLibrary === undefined ? {} : { LD_PRELOAD: fakeTimeLibrary, FAKETIME: time };
}

/** Holds the number of seconds by which the test run's clock is ahead of the machine's. */
const AHEAD_VARIABLE = "TESTS_AHEAD_SECONDS";
const aheadSeconds = Number(process.env[AHEAD_VARIABLE] ?? 0);

/** Environment variables for a test run with the clock ahead. @param file stores the clock offset */
export function testsAhead(seconds: number, file: string): Readonly<Record<string, string>> {
  const { env } = new SettableClock(file, seconds);
  // The offset never changes, so the file need not be reread.
  return { ...env, FAKETIME_NO_CACHE: "0", [AHEAD_VARIABLE]: String(seconds) };
}

/** A fake wall clock that can be set while a process is running. The monotonic clock is unaffected. */
export class SettableClock {
  readonly #file: string;

  /** @param file stores the clock offset; the process needs nothing else */
  constructor(file: string, offsetSeconds = 0) {
    this.#file = file;
    this.set(offsetSeconds);
  }

  /** Environment of the process; empty where there is no libfaketime. */
  get env(): Readonly<Record<string, string>> {
    if (fakeTimeLibrary === undefined) return {};
    return {
      LD_PRELOAD: fakeTimeLibrary,
      FAKETIME_TIMESTAMP_FILE: this.#file,
      // The cache expires by the fake clock, so it would stay valid too long after a jump backwards.
      FAKETIME_NO_CACHE: "1",
      FAKETIME_DONT_FAKE_MONOTONIC: "1",
    };
  }

  /** @param offsetSeconds how far it is ahead of that of the tests, or behind when negative */
  set(offsetSeconds: number): void {
    const next = `${this.#file}.next`;
    const errorSeconds = offsetSeconds + aheadSeconds;
    writeFileSync(next, `${errorSeconds < 0 ? "" : "+"}${errorSeconds}\n`);
    // Atomically, since a half-written number would be a different time.
    renameSync(next, this.#file);
  }
}
