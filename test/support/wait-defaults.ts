// A setup file for vitest. `vi.waitFor` and `vi.waitUntil` give up after one second by default, which a busy machine
// exceeds, and vitest has no setting for that. A test that checks a latency passes its own `timeout`.
import { afterAll, vi } from "vitest";

const DEFAULT_TIMEOUT_MS = 15_000;

type WaitOptions = Parameters<typeof vi.waitFor>[1];

function withDefault(options: WaitOptions): WaitOptions {
  return typeof options === "number" ? options : { timeout: DEFAULT_TIMEOUT_MS, ...options };
}

const { waitFor, waitUntil } = vi;
vi.waitFor = (callback, options) => waitFor(callback, withDefault(options));
vi.waitUntil = (callback, options) => waitUntil(callback, withDefault(options));
// Unit test files share `vi`, and this file runs before each of them.
afterAll(() => void Object.assign(vi, { waitFor, waitUntil }));
