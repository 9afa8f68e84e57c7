// Discovery by mDNS alone, in each kind of network that a home or a lab may have.
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { startMeshOn } from "../support/hosts.ts";
import { addressesFoundBy, discoverFrom, resolveFrom, SHARED_NAME } from "../support/mdns.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

interface Layout {
  /** The first one founds the mesh. */
  readonly nodes: readonly [Host, Host];
  readonly laptop: Host;
}

function oneLan(lan: Ethernet, family: "IPv4" | "IPv6" = "IPv4"): Layout {
  return {
    nodes: [lan.addHost("pi-a", family), lan.addHost("pi-b", family)],
    laptop: lan.addHost("laptop", family),
  };
}

const layouts: Readonly<Record<string, (lan: Ethernet) => Layout>> = {
  "one LAN with a default route": (lan) => {
    const layout = oneLan(lan);
    for (const host of [...layout.nodes, layout.laptop]) host.addDefaultRoute();
    return layout;
  },
  "one LAN without a default route": (lan) => oneLan(lan),
  "the second LAN of a node whose default route is on the first": (lan) => {
    const layout = oneLan(lan);
    layout.nodes[0].addUplink("10.98.0.1");
    layout.nodes[1].addDefaultRoute();
    return layout;
  },
  "a shared switch, with the default routes elsewhere": (lan) => {
    const layout = oneLan(lan);
    for (const [index, host] of layout.nodes.entries()) host.addUplink(`10.98.${index}.1`);
    return layout;
  },
  "IPv6 alone, with private addresses": (lan) => oneLan(lan, "IPv6"),
  "IPv6 alone, with global addresses": (lan) => {
    const layout = oneLan(lan, "IPv6");
    // Not the prefix for documentation, which libp2p counts as private. No packet leaves the namespaces.
    for (const [index, host] of [...layout.nodes, layout.laptop].entries())
      host.changeIpv6Address(`2a0f:99::${index + 1}`);
    return layout;
  },
};

describe.skipIf(skipWithout(capabilities.namespaces))(
  "peers find each other, and a laptop finds them",
  () => {
    it.each(Object.entries(layouts))("on %s", async (_name, build) => {
      const lan = new Ethernet();
      cleanup.add(() => lan.remove());
      const { laptop, nodes } = build(lan);
      const addresses = nodes.map(({ address }) => address);
      // The second node is admitted only if the first hears that it is waiting.
      const hosts = new Map(nodes.map((host, index) => [`pi-${index}`, host]));
      const peers = await startMeshOn(cleanup, hosts, { meshName: "layout" });
      for (const [index, peer] of peers.entries()) {
        const other = peers[1 - index] ?? peer;
        const id = await nodeOf(peer);
        const found = await waitFor(`${other.name} hears ${peer.name}`, () => addressesFoundBy(other, id));
        expect(found).toEqual([addresses[index]]);
      }
      const listed = await waitFor("pictl lists both members", async () => {
        const members = (await discoverFrom(laptop)).filter(({ mesh }) => mesh === "layout");
        return members.length === 2 && members;
      });
      expect(listed.map(({ address }) => address)).toEqual(addresses);
      const answers = await waitFor("one node answers for the shared name", async () => {
        const found = await resolveFrom(laptop, SHARED_NAME);
        return found.length === 1 && found;
      });
      expect(addresses).toContain(answers[0]);
    });
  },
);
