// Features: provisioning
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import type { FoundMachines, Provisioning } from "@pi-controller/provisioning";
import type { NodeView } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { claimMesh, type MeshAccess } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import {
  askOver,
  type Command,
  commandOver,
  install,
  shownCode,
  statusOf,
  succeeds,
} from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const CHANGED_WITHIN_MS = 300_000;
const PASSWORD = "raspberry, 'quoted' $HOME";
/** As that of a Pi 4. */
const MAC_ADDRESS = "dc:a6:32:01:02:03";
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.machines))("a fresh machine with nothing but SSH", () => {
  let one: Machine;
  let two: Machine;
  let access: MeshAccess;
  let command: Command;
  beforeAll(async () => {
    const [file = ""] = await makePackages([ownArchitecture()]);
    const lan = await MachineLan.start(cleanup);
    one = await lan.boot("pi-a");
    two = await lan.boot("pi-b");
    two.host.changeCard(MAC_ADDRESS);
    await install(one, file);
    const ask = askOver(two, one);
    access = await claimMesh(ask, { code: await shownCode(one), meshName: "garden" });
    command = commandOver(ask, access);
    // Otherwise the check of the host key would prove nothing.
    const hostKeys = [one, two].map((machine) =>
      readFileSync(machine.path("/etc/ssh/ssh_host_ed25519_key.pub"), "utf8"),
    );
    expect(new Set(hostKeys).size).toBe(2);
    await two.run(["useradd", "--create-home", "--groups=sudo", "mona"]);
    await two.run(["chpasswd"], `mona:${PASSWORD}\n`);
  });

  const nodes = async () => (await command<{ items: readonly NodeView[] }>("GET", "nodes")).items;

  /** Asks twice, as the page does: first for the host key alone. */
  async function bySsh(path: string, what: object): Promise<void> {
    const { hostKey } = await command<Provisioning>("POST", path, what);
    expect(await two.run(["ssh-keygen", "-lf", "/etc/ssh/ssh_host_ed25519_key.pub"])).toContain(hostKey);
    const login = { hostKey, userName: "mona", sshPassword: PASSWORD, password: access.password };
    const { operation } = await command<Provisioning>("POST", path, { ...what, ...login });
    if (operation === null) throw new Error("Nothing was started");
    await succeeds(command, operation, CHANGED_WITHIN_MS);
  }

  it("is found once on the network, despite a stale DHCP lease", async () => {
    const lease = `0 ${MAC_ADDRESS} 10.99.0.77 raspberrypi *\n`;
    writeFileSync(one.path("/var/lib/misc/dnsmasq.leases"), lease);
    const found = { macAddress: MAC_ADDRESS, name: "raspberrypi" };
    const { items, ranges } = await command<FoundMachines>("POST", "machines/find", {
      range: "10.99.0.0/24",
    });
    expect(items).toEqual([{ ...found, address: two.host.address, foundBy: ["range", "leases"] }]);
    expect(ranges).toEqual(["10.99.0.0/24"]);
  });

  it("is provisioned from another node, and joins the mesh as the registered node", async () => {
    const { id } = await command<NodeView>("POST", "nodes", {
      address: two.host.address,
      macAddress: MAC_ADDRESS,
      name: "shed",
    });
    await command("PATCH", `nodes/${id}`, { displayName: "Garden shed" });
    await bySsh(`nodes/${id}/provision`, {});
    expect((await nodes()).toSorted((a, b) => a.name.localeCompare(b.name))).toMatchObject([
      { kind: "peer", name: "pi-a" },
      {
        kind: "peer",
        name: "shed",
        displayName: "Garden shed",
        addresses: expect.arrayContaining([expect.stringContaining(two.host.address)]),
      },
    ]);
    await expect.poll(() => statusOf(two), { interval: 1_000 }).toContain("a node of the mesh garden");
    const isKnown = async () =>
      (await command<FoundMachines>("POST", "machines/find", {})).items.length === 0;
    await waitFor("it is found no more", isKnown, { everyMs: 500 });
  });

  it("is deprovisioned over SSH, leaving no files behind", async () => {
    const id = (await nodes()).find(({ name }) => name === "shed")?.id;
    await bySsh(`nodes/${id}/deprovision`, { remove: "peer" });
    expect((await nodes()).map(({ name }) => name)).toEqual(["pi-a"]);
    const left = ["/usr/bin/pi-controller", "/var/lib/pi-controller", "/boot/join-token"];
    expect(left.filter((path) => existsSync(two.path(path)))).toEqual([]);
  });

  it("has no passwords in its logs or in those of the provisioning node", async () => {
    for (const machine of [one, two]) {
      const log = await machine.run(["journalctl", "--output=cat"]);
      for (const secret of [PASSWORD, access.password]) expect(log).not.toContain(secret);
    }
  });
});
