import { describe, expect, it } from "vitest";
import { appsCollection } from "../records.ts";
import { firewallPorts } from "./firewall-ports.ts";

function portsWith(records: readonly object[], reports: readonly object[], hasClusterApps = false) {
  const document = {
    collection: (wanted: unknown) => ({ all: () => (wanted === appsCollection ? records : reports) }),
  };
  const documents = { mesh: document, own: document, node: () => document };
  return firewallPorts(
    documents as unknown as Parameters<typeof firewallPorts>[0],
    4_180,
    () => hasClusterApps,
  );
}

describe("firewallPorts", () => {
  it("opens nothing in a mesh without apps", () => {
    expect(portsWith([], []).ownPorts()).toEqual({ proxy: [], transfer: null });
  });

  it("opens the transfer port for the backups of apps in clusters", () => {
    expect(portsWith([], [], true).ownPorts()).toEqual({ proxy: [], transfer: 4_180 });
  });

  it("opens each of the proxy's ports once", () => {
    const served = { proxyPort: 443, redirectPort: 80 };
    const reports = [served, served, { proxyPort: null, redirectPort: null }];
    expect(portsWith([{}], reports).ownPorts()).toEqual({ proxy: [80, 443], transfer: 4_180 });
  });

  it("lists only the published ports that other machines can reach", () => {
    const ports = [
      { address: "", published: 53, protocol: "udp" },
      { address: "::", published: 53, protocol: "udp" },
      { address: "127.0.0.1", published: 20_000, protocol: "tcp" },
    ];
    expect(portsWith([{}], [{ services: [{ ports }] }]).publishedPorts("a")).toEqual(["53/udp"]);
  });
});
