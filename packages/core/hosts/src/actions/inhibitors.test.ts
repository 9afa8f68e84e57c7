import { expect, it } from "vitest";
import { succeeded } from "../simulated/simulation.ts";
import { findShutdownBlocker } from "./inhibitors.ts";

function withLocks(...locks: readonly (readonly string[])[]): Promise<string | null> {
  const reply = { type: "a(ssssuu)", data: [locks.map((lock) => [...lock, 0, 812])] };
  return findShutdownBlocker({ run: async () => succeeded(JSON.stringify(reply)) });
}

it("names the program that blocks shutdowns, and its reason", async () => {
  expect(await withLocks(["sleep:shutdown", "APT", "Installing", "block"])).toBe("APT (Installing)");
});

it.each([
  ["shutdown", "Unattended Upgrades Shutdown", "Stop ongoing upgrades", "delay"],
  ["shutdown", "Editor", "Unsaved changes", "block-weak"],
  ["handle-power-key", "Desktop", "Shows a dialog", "block"],
])("ignores a lock on %s by %s, which does not stop root", async (...lock) => {
  expect(await withLocks(lock)).toBeNull();
});

it("finds no blocker on a machine without logind", async () => {
  const run = async () => ({ exitCode: 1, stdout: "", stderr: "Failed to connect to bus" });
  expect(await findShutdownBlocker({ run })).toBeNull();
});
