import type { MachineNames } from "@pi-controller/hardware/names";
import { describe, expect, it } from "vitest";
import { apiHosts, meshHosts, pageUrls, reachableNames } from "./reachable-names.ts";

const machine: MachineNames = {
  answered: ["pi-a.local"],
  likely: ["pi-a.lan", "pi-a"],
  addresses: ["192.168.1.20", "192.168.1.21", "fd00::20", "2001:db8::20"],
  innerAddresses: ["172.17.0.1"],
};
const usual = { listen: ["0.0.0.0"], port: 8080, hostName: [], allowFrom: ["192.168.0.0/16"] };

describe("the API's listen addresses", () => {
  it("include IPv6 if the machine has it and all addresses are requested", () => {
    const open = { listen: ["0.0.0.0"], allowFrom: [] };
    expect(apiHosts(open, true)).toEqual(["0.0.0.0", "::"]);
    expect(apiHosts(open, false)).toEqual(["0.0.0.0"]);
    expect(apiHosts({ ...open, allowFrom: ["192.168.0.0/16"] }, true)).toEqual(["0.0.0.0"]);
    expect(apiHosts({ ...open, allowFrom: ["192.168.0.0/16", "fd00::/8"] }, true)).toContain("::");
    expect(apiHosts({ ...open, listen: ["127.0.0.1"] }, true)).toEqual(["127.0.0.1"]);
    expect(apiHosts({ ...open, listen: ["0.0.0.0", "::1"] }, true)).toEqual(["0.0.0.0", "::1"]);
  });
});

describe("the mesh's listen addresses", () => {
  it("include both IP families if all addresses of one are requested", () => {
    expect(meshHosts({ listen: ["0.0.0.0"] }, true)).toEqual(["0.0.0.0", "::"]);
    expect(meshHosts({ listen: ["0.0.0.0"] }, false)).toEqual(["0.0.0.0"]);
    expect(meshHosts({ listen: ["::"] }, true)).toEqual(["0.0.0.0", "::"]);
    expect(meshHosts({ listen: ["::", "192.168.1.20"] }, true)).toEqual(["::", "192.168.1.20"]);
    expect(meshHosts({ listen: ["fd00::20"] }, true)).toEqual(["fd00::20"]);
  });
});

describe("the URLs of the web UI", () => {
  it("start with the mDNS name, and omit addresses that other machines may not reach", () => {
    expect(pageUrls(usual, machine)).toEqual([
      "https://pi-a.local:8080",
      "https://192.168.1.20:8080",
      "https://192.168.1.21:8080",
    ]);
  });

  it("include configured names, but no .local name without an mDNS responder", () => {
    const urls = pageUrls(
      { ...usual, hostName: ["pi.example.org"], port: 443 },
      { ...machine, answered: [] },
    );
    expect(urls).toEqual(["https://pi.example.org", "https://192.168.1.20", "https://192.168.1.21"]);
  });

  it("use only the addresses that the peer listens on", () => {
    const unnamed = { ...machine, answered: [] };
    expect(pageUrls({ ...usual, listen: ["192.168.1.21"] }, unnamed)).toEqual(["https://192.168.1.21:8080"]);
    expect(pageUrls({ ...usual, listen: ["::"] }, machine)).toContain("https://[2001:db8::20]:8080");
    expect(pageUrls({ ...usual, listen: ["127.0.0.1"] }, machine)).toEqual([]);
  });
});

describe("a peer's reachable names", () => {
  it("include all of the machine's names and listen addresses", () => {
    const config = { ...usual, hostName: ["pi.example.org"] };
    expect(reachableNames(config, machine)).toEqual({
      dnsNames: ["pi.example.org", "pi-a.local", "pi-a.lan", "pi-a"],
      ipAddresses: ["192.168.1.20", "192.168.1.21", "172.17.0.1"],
    });
  });

  it("exclude global IPv6 addresses, which change too often for certificates", () => {
    const { ipAddresses } = reachableNames({ ...usual, listen: ["::"] }, machine);
    expect(ipAddresses).toEqual(["192.168.1.20", "192.168.1.21", "fd00::20", "172.17.0.1"]);
  });

  it("are empty if the peer only listens on loopback", () => {
    const config = { ...usual, listen: ["127.0.0.1", "::1"] };
    expect(reachableNames(config, machine)).toEqual({ dnsNames: [], ipAddresses: [] });
  });
});
