import { setImmediate } from "node:timers/promises";
import type { KubeApi } from "@pi-controller/kube";
import { expect, it } from "vitest";
import { classRuntime } from "../runtime/view.fixture.ts";
import { classRuntimes } from "./class-runtimes.ts";
import type { ClusterCache } from "./cluster-cache.ts";

it("finishes a deletion only when the operator has stopped writing children", async () => {
  const kube = { delete: async () => undefined } as unknown as KubeApi;
  const cache = { forgetRuntime: () => undefined } as unknown as ClusterCache;
  const reconciliation = Promise.withResolvers<void>();
  const runtimes = classRuntimes(kube, cache, { finished: () => reconciliation.promise });

  const deletion = runtimes.delete(classRuntime());
  expect(await Promise.race([deletion, setImmediate("waiting")])).toBe("waiting");
  reconciliation.resolve();
  await deletion;
});
