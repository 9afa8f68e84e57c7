import type { Documents } from "@pi-controller/document";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { untilInRoster } from "./roster-wait.ts";

/** Starts waiting for `pi-a` and `pi-b`, with a roster that lists only `listed`. */
function startWaiting(listed: readonly string[]) {
  const clock = new VirtualClock();
  const ids = new Set(listed);
  const listeners = new Set<() => void>();
  const roster = {
    get: (id: string) => (ids.has(id) ? { id } : undefined),
    observe(listener: () => void) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
  const documents = { mesh: { collection: () => roster } } as unknown as Pick<Documents, "mesh">;
  let isDone = false;
  void untilInRoster({ clock, documents }, ["pi-a", "pi-b"]).then(() => {
    isDone = true;
  });
  return {
    listeners,
    add(id: string): void {
      ids.add(id);
      for (const listener of listeners) listener();
    },
    async isDoneAfter(durationMs: number): Promise<boolean> {
      await clock.advance(durationMs);
      return isDone;
    },
  };
}

describe("waiting for nodes to appear in the roster", () => {
  it("ends at once if all are listed", async () => {
    expect(await startWaiting(["pi-a", "pi-b"]).isDoneAfter(1)).toBe(true);
  });

  it("ends when the last one appears", async () => {
    const waiting = startWaiting([]);
    waiting.add("pi-a");
    expect(await waiting.isDoneAfter(1_000)).toBe(false);
    waiting.add("pi-b");
    expect(await waiting.isDoneAfter(1)).toBe(true);
    expect(waiting.listeners.size).toBe(0);
  });

  it("gives up on a node that never appears", async () => {
    const waiting = startWaiting(["pi-a"]);
    expect(await waiting.isDoneAfter(4_999)).toBe(false);
    expect(await waiting.isDoneAfter(2)).toBe(true);
    expect(waiting.listeners.size).toBe(0);
  });
});
