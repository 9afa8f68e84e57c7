import type { FirewallRules, SharedAddress } from "@pi-controller/hosts";
import { silentLogger, startAll } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { formerMember } from "./former-member.ts";

const opening = (what: string, port: number, from: string[] | null = null) => ({
  what,
  protocol: "tcp" as const,
  ports: [port, port] as [number, number],
  from,
});

it("a node that has left its mesh keeps its firewall, stays in reach, and gives up the mesh's address", async () => {
  const kubelet = opening("Kubelet", 10_250, ["192.168.1.21"]);
  let kept: FirewallRules = {
    settings: { ports: ["443/tcp"], nodePorts: false },
    openings: [opening("Web UI and API", 8_080), opening("SSH", 22), kubelet],
    pods: ["10.42.0.0/16"],
  };
  const addresses: (SharedAddress | null)[] = [];
  const clock = new VirtualClock();
  const host = {
    firewall: async () => ({ kept, trying: null }),
    changeFirewall: async (rules: FirewallRules) => {
      kept = rules;
    },
    listeners: async () => [{ protocol: "tcp" as const, port: 2_222, program: "sshd" }],
    sharesAddress: async () => addresses.length === 0,
    shareAddress: async (address: SharedAddress | null) => void addresses.push(address),
  };
  const ports = () => ({ port: 9_000, meshPort: 4_101 });
  const config = { allowFrom: [], listen: ["0.0.0.0"], mdns: false };
  await startAll(
    formerMember({ clock, host, logger: silentLogger, ports }, config),
    new AbortController().signal,
  );
  await clock.advance(30_000);
  const { openings, pods, settings } = kept;
  expect(openings.map(({ ports: opened }) => opened?.[0])).toEqual([9_000, 4_101, 22, 2_222, 443, 10_250]);
  expect([openings.at(-1), pods, settings.ports]).toEqual([kubelet, ["10.42.0.0/16"], ["443/tcp"]]);
  expect(addresses).toEqual([null]);
});
