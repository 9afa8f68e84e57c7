import { directClient } from "@pi-controller/hosts";
import { startSimulatedMachine } from "@pi-controller/hosts/testing";
import { expect, it, onTestFinished } from "vitest";
import { provisioningActions } from "./index.ts";

it("reads the lease file of a hotspot, and nothing else in its directory", async () => {
  const machine = await startSimulatedMachine();
  onTestFinished(() => machine.stop());
  await machine.access.write("/var/lib/NetworkManager/dnsmasq-wlan0.leases", "a lease\n", 0o600);
  await machine.access.write("/var/lib/NetworkManager/a.leases", "another file\n", 0o600);
  const host = directClient(provisioningActions, machine.access);
  expect(await host.readHotspotLeases("wlan0")).toBe("a lease\n");
  expect(await host.readHotspotLeases("eth0")).toBeNull();
  await expect(host.readHotspotLeases("/../a")).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
});
