import { type ContractSuite, refusal } from "@pi-controller/hosts/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { addressActions } from "./index.ts";

export const contractSuite: ContractSuite = (machine) => {
  const host = machine.rootClient(addressActions);

  it("configures a virtual address that it shares with other machines", async () => {
    const shared = {
      address: "10.99.0.77",
      interface: "eth0",
      own: machine.address,
      peers: ["10.99.0.78"],
      routerId: 7,
      priority: 7,
      page: { address: "127.0.0.1", port: 8_080 },
    };
    const traces = ["/etc/systemd/system/pi-controller-address.service", "/var/lib/pi-controller-address"];
    expect(
      (await refusal(host.shareAddress({ ...shared, interface: "eth0; x" }))).details.fields,
    ).toMatchObject([{ field: "interface" }]);
    expect(await machine.existing(traces)).toEqual([]);
    const answer = await host.shareAddress(shared).catch((error: unknown) => error);
    if (answer instanceof MeshError) expect(answer.message).toContain("apt install keepalived");
    else {
      await host.shareAddress({ ...shared, peers: ["10.99.0.79"] });
      expect(await machine.existing(traces)).toEqual(traces);
      expect(await host.sharesAddress()).toBe(true);
    }
    await host.shareAddress(null);
    expect(await host.sharesAddress()).toBe(false);
    expect(await machine.existing(traces)).toEqual([]);
  });
};
