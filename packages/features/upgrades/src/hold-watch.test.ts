import { silentLogger } from "@pi-controller/runtime";
import { expect, it, vi } from "vitest";
import { holdWatch } from "./hold-watch.ts";

const { signal } = new AbortController();

it("publishes once for a burst of changes, and again for a change during that call", async () => {
  let change = () => {};
  const stopWatching = vi.fn();
  const watchPackages = (onChange: () => void) => {
    change = onChange;
    return stopWatching;
  };
  const publish = vi
    .fn(async () => {})
    .mockImplementationOnce(async () => {
      change();
      throw new Error("The disk is full");
    });
  const watch = holdWatch({ logger: silentLogger, watchPackages }, publish);
  await watch.start(signal);
  for (let count = 0; count < 5; count++) change();
  await vi.waitFor(() => expect(publish).toHaveBeenCalledTimes(2));
  await watch.stop();
  expect(publish).toHaveBeenCalledTimes(2);
  expect(stopWatching).toHaveBeenCalledOnce();
});

it("starts on a machine without dpkg", async () => {
  const watchPackages = () => {
    throw new Error("ENOENT");
  };
  await expect(
    holdWatch({ logger: silentLogger, watchPackages }, vi.fn()).start(signal),
  ).resolves.toBeUndefined();
});
