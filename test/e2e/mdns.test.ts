// What the manual promises of mDNS while machines, addresses and packets come and go.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { discoveryTag } from "@pi-controller/mesh";
import { networkKeyOf } from "@pi-controller/trust";
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { startMeshOn, startOn } from "../support/hosts.ts";
import {
  addressesFoundBy,
  clientCommand,
  discoverFrom,
  outputOf,
  resolveFrom,
  SHARED_NAME,
} from "../support/mdns.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { allConnected, Cleanup, PeerProcess } from "../support/peer-process.ts";
import { copyCard, readCard } from "../support/stolen-card.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

function ethernet(): Ethernet {
  const made = new Ethernet();
  cleanup.add(() => made.remove());
  return made;
}

function start([program = "", ...args]: readonly string[]) {
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  cleanup.add(() => child.kill("SIGKILL"));
  return child;
}

/** Binds the mDNS port of one IP family without sharing it. */
async function occupyPort(host: Host, type: "udp4" | "udp6") {
  const options = JSON.stringify({ type, ipv6Only: type === "udp6" });
  const program = `require("node:dgram").createSocket(${options}).bind(5353, () => console.log("bound"))`;
  const occupant = start([...host.wrapper, process.execPath, "-e", program]);
  await once(occupant.stdout, "data");
  return occupant;
}

/** @returns the service name in each query for a mesh that the host has heard so far */
async function watchMeshQueries(host: Host): Promise<() => readonly string[]> {
  const { stdout } = start(clientCommand(host, "watch", ""));
  let output = "";
  stdout.on("data", (chunk) => {
    output += String(chunk);
  });
  await once(stdout, "data");
  return () => output.match(/^_pic-[0-9a-f]{10}\._tcp\.local$/gm) ?? [];
}

async function resolvesTo(laptop: Host, name: string, { address }: Pick<Host, "address">): Promise<void> {
  await waitFor(
    `${name} resolves to ${address} alone`,
    async () => (await resolveFrom(laptop, name)).join() === address,
  );
}

async function isListedAt(laptop: Host, { address }: Host): Promise<void> {
  await waitFor(`pictl lists ${address}`, async () =>
    (await discoverFrom(laptop)).some((row) => row.address === address),
  );
}

async function startTwo(lan: Ethernet) {
  const hosts = [lan.addHost("pi-a"), lan.addHost("pi-b")] as const;
  const named = new Map(hosts.map((host, index) => [`pi-${index}`, host]));
  return { hosts, peers: await startMeshOn(cleanup, named, { meshName: "home" }) };
}

describe.skipIf(skipWithout(capabilities.namespaces))("mDNS", () => {
  it("moves the shared name to another member when its holder is killed", async () => {
    const lan = ethernet();
    const { hosts, peers } = await startTwo(lan);
    const laptop = lan.addHost("laptop");
    const ids = await Promise.all(peers.map(nodeOf));
    const holder = ids.indexOf(ids.toSorted()[0] ?? "");
    await resolvesTo(laptop, SHARED_NAME, hosts[holder] as Host);
    await peers[holder]?.kill("SIGKILL");
    await resolvesTo(laptop, SHARED_NAME, hosts[1 - holder] as Host);
  });

  it("takes the shared name from an unclaimed node for a member", async () => {
    const lan = ethernet();
    const [early, late, laptop] = [lan.addHost("pi-a"), lan.addHost("pi-b"), lan.addHost("laptop")];
    await startOn(cleanup, early, "pi-a");
    await resolvesTo(laptop, SHARED_NAME, early);
    await (await startOn(cleanup, late, "pi-b")).claim("home");
    await resolvesTo(laptop, SHARED_NAME, late);
  });

  it("gives an app's name to its new node once the old one stops answering", async () => {
    const lan = ethernet();
    const [from, to, laptop] = [lan.addHost("pi-a"), lan.addHost("pi-b"), lan.addHost("laptop")];
    const old = start(clientCommand(from, "alias", "wiki.local"));
    await resolvesTo(laptop, "wiki.local", from);
    start(clientCommand(to, "alias", "wiki.local"));
    await resolvesTo(laptop, "wiki-(2).local", to);
    old.kill("SIGTERM");
    await resolvesTo(laptop, "wiki.local", to);
  });

  it("answers on each of two LANs with only the address there", async () => {
    const lan = ethernet();
    const [host, laptop] = [lan.addHost("pi-a"), lan.addHost("laptop")];
    const [wireless = "", laptopWireless = ""] = lan.addSecondNetwork();
    start(clientCommand(host, "alias", "wiki.local"));
    await resolvesTo(laptop, "wiki.local", host);
    laptop.address = laptopWireless;
    await resolvesTo(laptop, "wiki.local", { address: wireless });
  });

  it("announces an unclaimed node whose cable is plugged in after its start", async () => {
    const lan = ethernet();
    const [host, laptop] = [lan.addHost("pi-a"), lan.addHost("laptop")];
    host.cut();
    const peer = await startOn(cleanup, host, "pi-a");
    expect(peer.log).toContain("mDNS is limited to this machine");
    host.plug();
    await isListedAt(laptop, host);
    await resolvesTo(laptop, SHARED_NAME, host);
  });

  it("reconnects members that all get addresses in a new network", async () => {
    const lan = ethernet();
    const { hosts, peers } = await startTwo(lan);
    const laptop = lan.addHost("laptop");
    for (const [index, host] of [...hosts, laptop].entries()) host.changeAddress(`10.77.0.${index + 1}`);
    await waitFor("the members connect in the new network", async () =>
      (await peers[0]?.mesh())?.connections.some(({ address }) => address.includes("/10.77.0.2/")),
    );
    await allConnected(peers);
    for (const host of hosts) await isListedAt(laptop, host);
  });

  it("tells both machines of a copied card, without another member", async () => {
    const lan = ethernet();
    const original = await startOn(cleanup, lan.addHost("pi-a"), "pi-a");
    const access = await original.claim("home");
    await original.kill("SIGTERM");
    const dataDirectory = copyCard(cleanup, original);
    const flags = ["--listen", "0.0.0.0", "--mdns"];
    const { fetchJson, wrapper } = lan.addHost("copy");
    const machines = [
      cleanup.peer(await original.again(flags)),
      cleanup.peer(
        await PeerProcess.start({ name: "pi-a", dataDirectory, flags, wrapper, fetchJson, access }),
      ),
    ];
    for (const machine of machines) {
      await waitFor("the machine tells of the other", () =>
        machine.log.includes("Another machine has the identity"),
      );
    }
  });

  it("reports that another program has the port, and recovers when it is free", async () => {
    const lan = ethernet();
    const [host, laptop] = [lan.addHost("pi-a"), lan.addHost("laptop")];
    const occupant = await occupyPort(host, "udp4");
    const peer = await startOn(cleanup, host, "pi-a");
    await peer.claim("home");
    const statusOfEthernet = async () =>
      (await peer.mesh()).discovery.find((entry) => entry.interface === "eth0");
    expect(await statusOfEthernet()).toMatchObject({
      status: "failed",
      reason: "UDP port 5353 is in exclusive use by another program",
    });
    occupant.kill("SIGKILL");
    await waitFor("mDNS works again", async () => (await statusOfEthernet())?.status === "active");
    await isListedAt(laptop, host);
  });

  it("reports a failed link, and keeps working on the others", async () => {
    const lan = ethernet();
    const [host, laptop] = [lan.addHost("pi-a", "both"), lan.addHost("laptop")];
    await occupyPort(host, "udp6");
    const peer = await startOn(cleanup, host, "pi-a");
    await peer.claim("home");
    expect((await peer.mesh()).discovery.filter((entry) => entry.interface === "eth0")).toMatchObject([
      { address: host.address, status: "active" },
      { address: "fd99::1", status: "failed" },
    ]);
    await isListedAt(laptop, host);
  });

  it("sends no queries for a mesh until the node is claimed", async () => {
    const lan = ethernet();
    const [host, laptop] = [lan.addHost("pi-a"), lan.addHost("laptop")];
    const queries = await watchMeshQueries(laptop);
    const peer = await startOn(cleanup, host, "pi-a");
    await resolvesTo(laptop, SHARED_NAME, host);
    expect(queries()).toEqual([]);
    await peer.claim("home");
    await waitFor("the member queries for its mesh", () => queries().length > 0);
  });

  it("keeps querying for members after one has answered", async () => {
    const lan = ethernet();
    const { peers } = await startTwo(lan);
    for (const [index, peer] of peers.entries()) {
      const id = await nodeOf(peer);
      await waitFor("the other member hears it", () => addressesFoundBy(peers[1 - index] ?? peer, id));
    }
    const queries = await watchMeshQueries(lan.addHost("laptop"));
    await waitFor("a member queries again", () => queries().length > 0);
  });

  it("answers queries for members at most once a second", async () => {
    const lan = ethernet();
    const [host, laptop] = [lan.addHost("pi-a"), lan.addHost("laptop")];
    const queries = await watchMeshQueries(laptop);
    await (await startOn(cleanup, host, "pi-a")).claim("home");
    const service = await waitFor("the member queries for its mesh", () => queries()[0]);
    const threeAnswersMs = Number(await outputOf(clientCommand(laptop, "insist", service)));
    expect(threeAnswersMs).toBeGreaterThan(2_000);
  });

  it("keeps answering after damaged packets, and prints nothing about them", async () => {
    const lan = ethernet();
    const [host, laptop] = [lan.addHost("pi-a"), lan.addHost("laptop")];
    const peer = await startOn(cleanup, host, "pi-a");
    await peer.claim("home");
    await resolvesTo(laptop, SHARED_NAME, host);
    const { trust } = await waitFor("the card is readable", () => readCard(cleanup, copyCard(cleanup, peer)));
    const logBefore = peer.log.length;
    await outputOf(clientCommand(laptop, "garble", `_pic-${discoveryTag(networkKeyOf(trust))}._tcp.local`));
    await isListedAt(laptop, host);
    await resolvesTo(laptop, SHARED_NAME, host);
    const lines = peer.log.slice(logBefore).split("\n");
    expect(lines.filter((line) => line !== "" && !/^\{.*"level":"(info|warn)"/.test(line))).toEqual([]);
  });
});
