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

describe("what the API listens on", () => {
  it("is IPv6, too, where the machine has that and all addresses are asked for", () => {
    const open = { listen: ["0.0.0.0"], allowFrom: [] };
    expect(apiHosts(open, true)).toEqual(["0.0.0.0", "::"]);
    expect(apiHosts(open, false)).toEqual(["0.0.0.0"]);
    expect(apiHosts({ ...open, allowFrom: ["192.168.0.0/16"] }, true)).toEqual(["0.0.0.0"]);
    expect(apiHosts({ ...open, allowFrom: ["192.168.0.0/16", "fd00::/8"] }, true)).toContain("::");
    expect(apiHosts({ ...open, listen: ["127.0.0.1"] }, true)).toEqual(["127.0.0.1"]);
    expect(apiHosts({ ...open, listen: ["0.0.0.0", "::1"] }, true)).toEqual(["0.0.0.0", "::1"]);
  });
});

describe("what is listened on for peers", () => {
  it("is both families where all addresses of one are asked for", () => {
    expect(meshHosts({ listen: ["0.0.0.0"] }, true)).toEqual(["0.0.0.0", "::"]);
    expect(meshHosts({ listen: ["0.0.0.0"] }, false)).toEqual(["0.0.0.0"]);
    expect(meshHosts({ listen: ["::"] }, true)).toEqual(["0.0.0.0", "::"]);
    expect(meshHosts({ listen: ["::", "192.168.1.20"] }, true)).toEqual(["::", "192.168.1.20"]);
    expect(meshHosts({ listen: ["fd00::20"] }, true)).toEqual(["fd00::20"]);
  });
});

describe("the addresses of a page", () => {
  it("begin with the name that is answered for, and leave out what other machines may not reach", () => {
    expect(pageUrls(usual, machine)).toEqual([
      "https://pi-a.local:8080",
      "https://192.168.1.20:8080",
      "https://192.168.1.21:8080",
    ]);
  });

  it("have no .local name where nobody answers for it, and the names that were configured", () => {
    const urls = pageUrls(
      { ...usual, hostName: ["pi.example.org"], port: 443 },
      { ...machine, answered: [] },
    );
    expect(urls).toEqual(["https://pi.example.org", "https://192.168.1.20", "https://192.168.1.21"]);
  });

  it("are those that the peer listens on", () => {
    const unnamed = { ...machine, answered: [] };
    expect(pageUrls({ ...usual, listen: ["192.168.1.21"] }, unnamed)).toEqual(["https://192.168.1.21:8080"]);
    expect(pageUrls({ ...usual, listen: ["::"] }, machine)).toContain("https://[2001:db8::20]:8080");
    expect(pageUrls({ ...usual, listen: ["127.0.0.1"] }, machine)).toEqual([]);
  });
});

describe("what a peer is reached by", () => {
  it("is all that the machine is called, and where the peer listens", () => {
    const config = { ...usual, hostName: ["pi.example.org"] };
    expect(reachableNames(config, machine)).toEqual({
      dnsNames: ["pi.example.org", "pi-a.local", "pi-a.lan", "pi-a"],
      ipAddresses: ["192.168.1.20", "192.168.1.21", "172.17.0.1"],
    });
  });

  it("has no address of IPv6 that is good on the internet: they change too often for certificates", () => {
    const { ipAddresses } = reachableNames({ ...usual, listen: ["::"] }, machine);
    expect(ipAddresses).toEqual(["192.168.1.20", "192.168.1.21", "fd00::20", "172.17.0.1"]);
  });

  it("is nothing of the machine when the peer is there for that alone", () => {
    const config = { ...usual, listen: ["127.0.0.1", "::1"] };
    expect(reachableNames(config, machine)).toEqual({ dnsNames: [], ipAddresses: [] });
  });
});
