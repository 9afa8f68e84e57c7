// Features: mesh-address, firewall
import { writeFileSync } from "node:fs";
import type { FirewallPreview, FirewallResult } from "@pi-controller/firewall/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { claimMesh, type MeshAccess } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import {
  approve,
  askOver,
  commandOver,
  install,
  PORT,
  shownCode,
} from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

/** Most polls here start a program on a machine. */
const SLOWLY = { everyMs: 500 };
const HOST = "pi-controller.local";
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** Cuts a machine off from another one. Without a cable it would not take the address, as nobody could reach it there. */
const withoutHost = ({ host: { address } }: Machine) => `table inet cut {
  chain in { type filter hook input priority -10; ip saddr ${address} drop; }
  chain out { type filter hook output priority -10; ip daddr ${address} drop; }
}
`;

const VIRTUAL = "10.99.0.50";

/** A real kernel would forget the rules, but here the network namespace keeps them. */
async function losePower(machine: Machine): Promise<void> {
  await machine.run(["nft", "flush", "ruleset"]);
  await machine.pullPlug();
  await machine.powerOn();
}

/** The port of a third-party service on a machine. */
const OTHER_PORT = 9_000;
const OTHER_UNIT = `[Service]
ExecStart=/usr/lib/pi-controller/node --eval 'net.createServer((socket) => socket.end()).listen(${OTHER_PORT})'
[Install]
WantedBy=multi-user.target
`;

describe.skipIf(skipWithout(capabilities.machines))("nodes on a network", () => {
  let machines: readonly [Machine, Machine];
  let laptop: Machine;
  let access: MeshAccess;
  beforeAll(async () => {
    const [file = ""] = await makePackages([ownArchitecture()]);
    // As on Raspberry Pi OS: Avahi answers for the machine's name, and finds others'.
    const lan = await MachineLan.start(cleanup, { packages: ["avahi-daemon", "keepalived", "libnss-mdns"] });
    machines = [await lan.boot("pi-a"), await lan.boot("pi-b")];
    laptop = await lan.boot("laptop");
    for (const machine of machines) await install(machine, file);
  });

  /** Which machine the laptop's resolver finds. */
  const found = async () => {
    const { stdout } = await laptop.attempt(["getent", "ahostsv4", HOST]);
    return machines.find(({ host }) => stdout.startsWith(`${host.address} `));
  };
  const page = (...flags: readonly string[]) =>
    laptop.run(["curl", "--silent", "--fail", "--max-time", "60", ...flags, `https://${HOST}:${PORT}/`]);

  /** A port behind the firewall does not answer, so every check of a closed one takes the whole time. */
  const isOpen = async (machine: Machine, port: number, withinSeconds = 1) => {
    const connect = ["bash", "-c", `</dev/tcp/${machine.host.address}/${port}`];
    return (await laptop.attempt(["timeout", String(withinSeconds), ...connect])).code === 0;
  };
  const expectOpen = async (machine: Machine, port: number) =>
    expect(await isOpen(machine, port, 60)).toBe(true);

  it("share a mesh address that resolves to a new node, then to a member, and fails over", async () => {
    const [one, two] = machines;
    await waitFor("a new node is found", found, SLOWLY);
    expect(await page("--insecure")).toContain("<title>");

    const ask = askOver(laptop, one);
    access = await claimMesh(ask, { code: await shownCode(one), meshName: "garden" });
    await waitFor("the member is found", async () => (await found()) === one, SLOWLY);
    await approve(ask, access, two, laptop);
    const { body } = await ask("/root.pem");
    await laptop.run(["tee", "/root/root.pem"], String(body));
    const trusted = ["--cacert", "/root/root.pem"];
    const answering = await waitFor("a member is found", found, SLOWLY);
    expect(await page(...trusted)).toContain("<title>");

    await answering.pullPlug();
    const other = answering === one ? two : one;
    await waitFor("the other one is found", async () => (await found()) === other, SLOWLY);
    expect(await page(...trusted)).toContain("<title>");

    // It has kept its own host name meanwhile.
    const log = await other.run(["journalctl", "--unit=avahi-daemon", "--output=cat"]);
    expect(log).not.toMatch(/conflict/i);
    await answering.powerOn();
  });

  it("open the firewall for the ports they use, and roll back unconfirmed rules", async () => {
    const [one, two] = machines;
    const asking = (machine: Machine) => commandOver(askOver(laptop, machine), access);
    await waitFor(
      "both are there",
      async () => {
        const { items } = await asking(two)<{ items: readonly { state: string }[] }>("GET", "firewall");
        return items.length === 2 && items.every(({ state }) => state === "off");
      },
      SLOWLY,
    );
    for (const machine of machines) {
      writeFileSync(machine.path("/etc/systemd/system/other.service"), OTHER_UNIT);
      await machine.run(["systemctl", "enable", "--now", "other"]);
    }
    const opens = (machine: Machine) =>
      waitFor(`${machine.name} is open again`, () => isOpen(machine, OTHER_PORT), SLOWLY);
    await Promise.all(machines.map(opens));
    const results = async (machine: Machine, act: string, body: object = {}) => {
      const { items } = await asking(machine)<{ items: readonly FirewallResult[] }>(
        "POST",
        `firewall/${act}`,
        body,
      );
      return items.map(({ problem, state }) => problem ?? state);
    };

    /** Retries as the UI does, since a busy node may take longer than the request timeout. */
    const confirmed = (machine: Machine) =>
      waitFor(
        "the firewall is confirmed",
        async () => (await results(machine, "confirm").catch(() => [])).join() === "on,on",
        SLOWLY,
      );

    const { items } = await asking(one)<{ items: readonly { id: string; name: string }[] }>(
      "GET",
      "firewall",
    );
    const id = items.find(({ name }) => name === one.name)?.id ?? "";
    const preview = await asking(two)<FirewallPreview>("POST", `nodes/${id}/firewall/preview`, {});
    expect(preview.closes).toContainEqual({ protocol: "tcp", port: OTHER_PORT, program: "node-MainThread" });
    await expectOpen(one, OTHER_PORT);

    // Nobody confirms. One has lost its peer and its root helper meanwhile, the other one its power.
    expect(await results(one, "try", { withinSeconds: 25 })).toEqual(["trying", "trying"]);
    expect(await Promise.all(machines.map((machine) => isOpen(machine, OTHER_PORT)))).toEqual([false, false]);
    for (const machine of machines) await expectOpen(machine, PORT);
    await one.run(["systemctl", "kill", "--signal=KILL", "pi-controller", "pi-controller-helper"]);
    await losePower(two);
    await Promise.all(machines.map(opens));

    // The laptop still gets in, over a direct connection to one machine, which checks whether it reaches the other.
    await waitFor(
      "both are back",
      async () => {
        const tried = await results(one, "try").catch(() => []);
        return tried.length === 2 && tried.every((state) => state === "trying");
      },
      SLOWLY,
    );
    await confirmed(one);
    expect(await isOpen(one, OTHER_PORT)).toBe(false);
    await expectOpen(one, 22);
    await losePower(two);
    expect(await isOpen(two, OTHER_PORT)).toBe(false);
    await waitFor("the page is back", () => isOpen(two, PORT), SLOWLY);

    await waitFor(
      "one port more is open",
      async () => {
        const tried = await results(two, "try", { ports: [`${OTHER_PORT}/tcp`] }).catch(() => []);
        return tried.length === 2 && tried.every((state) => state === "trying");
      },
      SLOWLY,
    );
    await confirmed(two);
    await expectOpen(one, OTHER_PORT);
  });

  it("share a virtual address that fails over when its node goes down", async () => {
    const [one, two] = machines;
    const set = (address: string) =>
      commandOver(askOver(laptop, one), access)("PUT", "mesh/address", { address });
    await expect(set(laptop.host.address)).rejects.toThrow("in use by another machine");
    await expect(set(two.host.address)).rejects.toThrow("the address of a node");
    await expect(set("192.0.2.1")).rejects.toThrow("must be in one of this node's networks: 10.99.0.0/24");
    await set(VIRTUAL);
    const hasIt = async (machine: Machine) =>
      (await machine.attempt(["ip", "-4", "address", "show"])).stdout.includes(`${VIRTUAL}/32`);
    const holders = async () => {
      const having = await Promise.all(machines.map(hasIt));
      return machines.filter((_, index) => having[index]);
    };
    const answers = () =>
      waitFor("the virtual address answers", async () => {
        const url = `https://${VIRTUAL}:${PORT}/healthz`;
        const command = ["curl", "--silent", "--insecure", "--fail", "--max-time", "3", url];
        return (await laptop.attempt(command)).code === 0;
      });
    const oneHolder = () =>
      waitFor(
        "just one node has the address",
        async () => {
          const [holder, ...others] = await holders();
          return others.length === 0 && holder;
        },
        SLOWLY,
      );
    await answers();
    const first = await oneHolder();
    const other = first === one ? two : one;
    await first.pullPlug();
    await answers();
    await first.powerOn();
    expect(await oneHolder()).toBe(other);

    await first.run(["nft", "--file", "-"], withoutHost(other));
    await waitFor("each side has the address", async () => (await holders()).length === 2, SLOWLY);
    await first.run(["nft", "delete", "table", "inet", "cut"]);
    await oneHolder();
    await answers();
    await commandOver(askOver(laptop, one), access)("DELETE", "mesh/address");
    await waitFor("nobody has it", async () => (await holders()).length === 0, SLOWLY);
  });

  it("update the firewall when the web port changes, and remove the rules on uninstall", async () => {
    const [one] = machines;
    // Change the UI's port.
    writeFileSync(one.path("/etc/pi-controller/config.yaml"), "port: 8443\n");
    await one.run(["systemctl", "kill", "--signal=KILL", "pi-controller"]);
    await waitFor("the new port is open", () => isOpen(one, 8_443), SLOWLY);
    await one.run(["apt-get", "remove", "--yes", "pi-controller"]);
    expect(await one.run(["nft", "list", "tables"])).not.toContain("pi_controller");
  });
});
