import type { PendingNodeList } from "@pi-controller/schema";
import { afterEach, describe, expect, it } from "vitest";
import { becomesMember, setupCodeIn } from "../../scripts/mesh-setup.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { askFrom, connectTls } from "../support/from-host.ts";
import { startOn } from "../support/hosts.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { allConnected, allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

function ethernet(): Ethernet {
  const made = new Ethernet();
  cleanup.add(() => made.remove());
  return made;
}

/** Waits until a member has found a node by multicast, and admits it with the code that it shows. */
async function approveFound(member: PeerProcess, found: PeerProcess): Promise<void> {
  const { id } = await waitFor(`${member.name} finds ${found.name}`, async () => {
    const { items } = (await member.request("/api/v2/pending-nodes")).body as PendingNodeList;
    return items.find(({ name }) => name === found.name);
  });
  const code = await setupCodeIn(found.dataDirectory);
  const answer = await member.send("POST", `/api/v2/pending-nodes/${id}/approve`, {
    code,
    password: member.access.password,
  });
  expect(answer).toMatchObject({ status: 200 });
  await becomesMember((path, init) => found.request(path, init));
  found.useAccess(member.access);
}

/** Two hosts whose peers become one mesh by multicast alone. */
async function meetOn(one: Host, other: Host): Promise<readonly [PeerProcess, PeerProcess]> {
  const first = await startOn(cleanup, one, "pi-a");
  await first.claim("ipv6");
  const second = await startOn(cleanup, other, "pi-b");
  await approveFound(first, second);
  await allSee([first, second], ["pi-a", "pi-b"], "alive");
  await allConnected([first, second]);
  return [first, second];
}

async function addressesOfConnections(peer: PeerProcess): Promise<readonly string[]> {
  return (await peer.mesh()).connections.map(({ address }) => address.split("/")[2] ?? "");
}

describe.skipIf(skipWithout(capabilities.namespaces))("on a LAN with IPv6", () => {
  it("peers without IPv4 form a mesh, and their certificates cover their addresses", async () => {
    const lan = ethernet();
    const [hostA, hostB] = [lan.addHost("pi-a", "IPv6"), lan.addHost("pi-b", "IPv6")];
    const [first, second] = await meetOn(hostA, hostB);
    // Two peers that dial each other at once have two connections.
    expect(new Set(await addressesOfConnections(first))).toEqual(new Set([hostB.address]));
    const laptop = lan.addHost("laptop", "IPv6");
    for (const [peer, host] of [
      [first, hostA],
      [second, hostB],
    ] as const) {
      const port = Number(new URL(peer.url).port);
      const origin = `https://[${host.address}]:${port}`;
      expect((await askFrom(laptop, `${origin}/`)).text).toContain("<html");
      expect(await askFrom(laptop, `${origin}/api/v2/session`)).toMatchObject({ status: 200 });
      const ca = (await askFrom(laptop, `${origin}/root.pem`)).text;
      const trusted = { protocol: "TLSv1.3", problem: null };
      expect(await connectTls(laptop, { host: host.address, port, ca })).toMatchObject(trusted);
    }
  });

  it.each([
    ["both", "IPv6"],
    ["IPv6", "both"],
  ] as const)("a peer (%s) finds and admits another (%s)", async (founder, other) => {
    const lan = ethernet();
    await meetOn(lan.addHost("pi-a", founder), lan.addHost("pi-b", other));
  });
});
