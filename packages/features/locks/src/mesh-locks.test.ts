import { silentLogger } from "@pi-controller/runtime";
import { expect, it } from "vitest";
import { MeshLocks } from "./mesh-locks.ts";
import { LockMetrics } from "./metrics.ts";
import { defaultTiming } from "./protocol/timing.ts";
import { startLockMesh } from "./testing/lock-mesh.ts";

it("fails to list the locks without a majority, instead of reporting none", async () => {
  const mesh = await startLockMesh(3);
  const components = {
    engine: async () => mesh.at("a"),
    gossip: { publish: async () => [], subscribe: () => () => {} },
    isInUse: () => true,
    logger: silentLogger,
    set: () => undefined,
    metrics: new LockMetrics(),
  };
  const locks = new MeshLocks(components, defaultTiming);
  await mesh.hold("a");
  expect(await mesh.run(locks.list())).toHaveLength(1);
  mesh.crash("b");
  mesh.crash("c");
  await expect(mesh.run(locks.list())).rejects.toMatchObject({ code: "UNAVAILABLE" });
});
