import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { NewVersionWatch } from "./new-version-watch.ts";

it("confirms a working version despite intermittent root helper failures", async () => {
  const clock = new VirtualClock();
  const begun = { id: "1", from: "1.0.0", to: "2.0.0", needsMesh: false, reason: null };
  let stage: "trying" | "kept" = "trying";
  let asked = 0;
  const failing = (each: number) => {
    if (++asked % each === 0) throw new MeshError("UNAVAILABLE", "The root helper is being restarted");
  };
  let settled = 0;
  const watch = new NewVersionWatch({
    clock,
    logger: silentLogger,
    trial: {
      async last() {
        failing(4);
        return { ...begun, stage };
      },
      async keep() {
        failing(2);
        stage = "kept";
      },
    },
    health: { apiAnswers: async () => true, isInSync: () => true, isWriting: () => true },
    nodes: { self: "a", nameOf: (node) => node, all: () => ["a"], isAlive: () => true },
    onSettled: () => {
      settled++;
    },
  });
  await watch.start();
  await clock.advance(60_000);
  expect([stage, settled]).toEqual(["kept", 1]);
  await watch.stop();
});

it("stops polling for an upgrade that is ready but not yet started", async () => {
  const clock = new VirtualClock();
  const ready = { id: "1", from: "2", to: "5", needsMesh: false, reason: null, stage: "ready" } as const;
  let asked = 0;
  const watch = new NewVersionWatch({
    clock,
    logger: silentLogger,
    trial: {
      async last() {
        asked++;
        return ready;
      },
      keep: async () => {},
    },
    health: { apiAnswers: async () => true, isInSync: () => true, isWriting: () => true },
    nodes: { self: "a", nameOf: (node) => node, all: () => ["a"], isAlive: () => true },
    onSettled: () => {},
  });
  await watch.start();
  await clock.advance(60_000);
  expect(asked).toBe(1);
  await watch.stop();
});
