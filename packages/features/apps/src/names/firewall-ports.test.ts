import { describe, expect, it } from "vitest";
import { firewallPorts } from "./firewall-ports.ts";

function portsWith(hasApps: boolean, reports: readonly object[]) {
  const document = { collection: () => ({ all: () => reports }) };
  const documents = { own: document, node: () => document };
  return firewallPorts(documents as unknown as Parameters<typeof firewallPorts>[0], 4_180, () => hasApps);
}

describe("firewallPorts", () => {
  it("opens nothing in a mesh without apps", () => {
    expect(portsWith(false, []).ownPorts()).toEqual({ proxy: [], transfer: null });
  });

  it("opens the transfer port on a node without apps of its own", () => {
    expect(portsWith(true, []).ownPorts()).toEqual({ proxy: [], transfer: 4_180 });
  });

  it("opens each of the proxy's ports once", () => {
    const served = { proxyPort: 443, redirectPort: 80 };
    const reports = [served, served, { proxyPort: null, redirectPort: null }];
    expect(portsWith(true, reports).ownPorts()).toEqual({ proxy: [80, 443], transfer: 4_180 });
  });

  it("lists only the published ports that other machines can reach", () => {
    const ports = [
      { address: "", published: 53, protocol: "udp" },
      { address: "::", published: 53, protocol: "udp" },
      { address: "127.0.0.1", published: 20_000, protocol: "tcp" },
    ];
    expect(portsWith(true, [{ services: [{ ports }] }]).publishedPorts("a")).toEqual(["53/udp"]);
  });
});
