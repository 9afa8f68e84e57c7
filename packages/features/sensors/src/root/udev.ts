import type { RootAccess } from "@pi-controller/hosts";

/** The helper may not load modules; udev does that when a device appears. Without udev, there is nothing to wait for. */
export async function waitForDrivers(access: Pick<RootAccess, "run">): Promise<void> {
  await access.run("udevadm", ["settle", "--timeout=5"]);
}
