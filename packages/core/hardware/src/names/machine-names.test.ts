import type { NetworkInterfaceInfo } from "node:os";
import { describe, expect, it } from "vitest";
import { machineNames, type NameSources } from "./machine-names.ts";
import { searchDomainsIn } from "./machine-names-watch.ts";

function at(address: string, internal = false): NetworkInterfaceInfo {
  const common = { address, internal, netmask: "", mac: "", cidr: null };
  return address.includes(":") ? { ...common, family: "IPv6", scopeid: 0 } : { ...common, family: "IPv4" };
}

const sources: NameSources = {
  hostName: "RaspberryPi",
  mdnsName: undefined,
  searchDomains: ["Fritz.Box", "site.example."],
  interfaces: {
    lo: [at("127.0.0.1", true), at("::1", true)],
    docker0: [at("172.17.0.1")],
    wlan0: [at("192.168.1.21")],
    eth0: [at("2001:db8::20"), at("fd00::20"), at("fe80::1"), at("192.168.1.20")],
  },
};

describe("machineNames", () => {
  it("derives likely names from the host name, with the local search domains first", () => {
    const { answered, likely } = machineNames(sources);
    expect(answered).toEqual([]);
    expect(likely.slice(0, 3)).toEqual([
      "raspberrypi.fritz.box",
      "raspberrypi.site.example",
      "raspberrypi.local",
    ]);
    expect(likely).toEqual(expect.arrayContaining(["raspberrypi.lan", "raspberrypi.home", "raspberrypi"]));
    expect(new Set(likely).size).toBe(likely.length);
  });

  it("uses the name that mDNS reports after a host name conflict", () => {
    const { answered, likely } = machineNames({ ...sources, mdnsName: "raspberrypi-2.local" });
    expect(answered).toEqual(["raspberrypi-2.local"]);
    expect(likely).not.toContain("raspberrypi.local");
    expect(likely).toContain("raspberrypi.lan");
  });

  it("accepts a host name that includes a domain", () => {
    const { likely } = machineNames({ ...sources, hostName: "pi.garden.example" });
    expect(likely).toEqual(expect.arrayContaining(["pi.garden.example", "pi", "pi.local"]));
  });

  it("lists wired and IPv4 addresses first, and container networks separately", () => {
    const { addresses, innerAddresses } = machineNames(sources);
    expect(addresses).toEqual(["192.168.1.20", "192.168.1.21", "fd00::20", "2001:db8::20"]);
    expect(innerAddresses).toEqual(["172.17.0.1"]);
  });

  it("returns no names for a machine without a host name", () => {
    expect(machineNames({ ...sources, hostName: "" }).likely).toEqual([]);
  });
});

describe("searchDomainsIn", () => {
  it("uses the last search line, and skips invalid domains", () => {
    const file = "# search old\nsearch a.example\nnameserver 10.0.0.1\nsearch  fritz.box . lan\tx_y\n";
    expect(searchDomainsIn(file)).toEqual(["fritz.box", "lan"]);
    expect(searchDomainsIn("domain home.arpa\n")).toEqual(["home.arpa"]);
    expect(searchDomainsIn("nameserver 10.0.0.1\n")).toEqual([]);
  });
});
