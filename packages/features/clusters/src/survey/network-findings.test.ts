import type { HostFacts } from "@pi-controller/hosts";
import { describe, expect, it } from "vitest";
import { pi } from "../testing/facts.fixture.ts";
import { type NetworkIntention, networkFindings } from "./network-findings.ts";
import { nodeAddress } from "./node-address.ts";

/** @param addresses each as `eth0 10.0.0.2/24`; the first has the default route */
function piWith(...addresses: string[]): HostFacts {
  const parsed = addresses.map((text) => {
    const [name = "", address = "", length] = text.split(/[ /]/);
    return { interface: name, address, prefixLength: Number(length), isWireless: name === "wlan0" };
  });
  return pi({ addresses: parsed, defaultRoute: parsed[0]?.interface ?? null });
}

function found(facts: HostFacts, intention: NetworkIntention = {}): string {
  return networkFindings(facts, intention)
    .map(({ advice, kind, message }) => `${kind}: ${message}. ${advice}`)
    .join("\n");
}

const [WIFI, CABLE] = ["wlan0 192.168.1.20/24", "eth0 10.0.0.2/24"];
const member = { interface: "eth0", address: "10.0.0.2" };

describe("a node's address", () => {
  it("follows the chosen interface into a new router's range", () => {
    expect(nodeAddress(piWith(WIFI, "eth0 172.16.0.9/24"), member)?.address).toBe("172.16.0.9");
  });

  it("does not fall back to Wi-Fi", () => {
    expect(nodeAddress(piWith(WIFI), member)).toBeUndefined();
  });

  it("stays when the interface gains another", () => {
    expect(nodeAddress(piWith("eth0 10.0.0.7/24", CABLE), member)?.address).toBe("10.0.0.2");
  });

  it("is not a floating address", () => {
    expect(nodeAddress(piWith("eth0 10.0.0.50/32", CABLE), {})?.address).toBe("10.0.0.2");
  });
});

describe("the check of a node's network", () => {
  it("suggests the cable instead of Wi-Fi", () => {
    expect(found(piWith(WIFI, CABLE))).toMatch(/^warning: .*Wi-Fi.*eth0 \(10.0.0.2\)/);
  });

  it("ignores Wi-Fi that the cluster does not use", () => {
    expect(found(piWith(WIFI, CABLE), member)).toBe("");
  });

  it("lists the interfaces of a machine that lacks the chosen one", () => {
    expect(found(piWith("enp1s0 10.0.0.3/24"), member)).toMatch(/^problem: .* on eth0.*enp1s0/);
  });

  it("refuses the address of a dummy default route", () => {
    expect(found(piWith("dummy0 203.0.113.254/31", CABLE))).toMatch(/^problem: .*dummy0.*eth0/);
  });

  it("warns if the server is on another network", () => {
    expect(found(piWith(CABLE), { serverAddress: "192.168.1.2" })).toMatch(/^warning: .*192.168.1.2/);
  });
});
