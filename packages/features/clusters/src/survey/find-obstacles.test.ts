import type { HostFacts } from "@pi-controller/hosts";
import { describe, expect, it } from "vitest";
import { NOW_MS, pi } from "../testing/facts.fixture.ts";
import { findObstacles, type Intention } from "./find-obstacles.ts";

const GIBIBYTE = 1024 ** 3;
const server: Intention = { role: "server", version: "v1.37.2+k3s1", nowMs: NOW_MS };

/** As `problem: what is wrong`. */
function found(facts: HostFacts, intention: Partial<Intention> = {}): string[] {
  return findObstacles(facts, { ...server, ...intention }).map(({ kind, message }) => `${kind}: ${message}`);
}

describe("preflight checks of a machine", () => {
  it("find nothing on a healthy Pi", () => {
    expect(found(pi())).toEqual([]);
  });

  it("warn about wear only for an etcd server on an SD card", () => {
    const onCard = (gigabytes: number) =>
      found(pi({ disk: { type: "sd-card", totalBytes: gigabytes * 1e9 } }), { datastore: "etcd" });
    expect(onCard(32)).toEqual([
      "warning: etcd writes up to 7 GB a day, even in an idle cluster: its SD card of 32 GB may wear out within 8 months",
    ]);
    expect(onCard(64)[0]).toContain("within 15 months");
    expect(found(pi(), { datastore: "sqlite" })).toEqual([]);
    expect(found(pi(), { datastore: "etcd", role: "agent" })).toEqual([]);
    expect(found(pi({ disk: { type: "nvme", syncMs: 1 } }), { datastore: "etcd" })).toEqual([]);
  });

  it.each<[string, Parameters<typeof pi>[0], string]>([
    ["no memory cgroup", { memoryCgroup: "off" }, "repair: Turns on the memory cgroup and restarts the node"],
    ["a clock in 1970", { nowMs: 5_000 }, "repair: Sets the clock, which is behind"],
    [
      "a clock in the future",
      { nowMs: NOW_MS + 3 * 86_400_000 },
      "problem: Its clock is 3 d ahead of the other nodes",
    ],
    [
      "a kernel without the memory cgroup",
      { memoryCgroup: "missing" },
      "problem: The kernel does not support memory limits",
    ],
    ["cgroups v1", { cgroupVersion: 1 }, "problem: The system uses cgroups v1"],
    ["no gateway", { defaultRoute: null }, "problem: It has no default route"],
    [
      "an IPv6-only network",
      { addresses: [{ interface: "eth0", address: "fe80::1", prefixLength: 64, isWireless: false }] },
      "problem: It has no IPv4 address on eth0",
    ],
    [
      "a port in use",
      { busyPorts: [{ port: 6443, program: "nginx" }] },
      "problem: K3s needs port 6443, which is used by nginx",
    ],
    [
      "a full disk",
      { disk: { freeBytes: GIBIBYTE } },
      "problem: Only 1.0 GB of its disk is free: K3s needs 2 GB",
    ],
    ["16 KiB pages", { pageSizeBytes: 16_384 }, "warning: The kernel uses 16 KiB pages"],
    ["1 GB of memory", { memoryBytes: 0.9 * GIBIBYTE }, "warning: 1 GB of memory is low for a server"],
    ["512 MB of memory", { memoryBytes: 0.42 * GIBIBYTE }, "problem: 512 MB of memory is low for a server"],
    [
      "a K3s that was installed separately",
      { k3s: { state: "foreign", role: null, version: null, sha256: null, reason: null } },
      "problem: K3s is already installed, but not by Pi-Controller",
    ],
  ])("report %s", (_, changes, expected) => {
    const all = found(pi(changes));
    expect(all).toHaveLength(1);
    expect(all[0]).toContain(expected);
  });

  it("depend on the node's role and the K3s version", () => {
    expect(found(pi({ memoryBytes: 0.9 * GIBIBYTE }), { role: "agent" })).toEqual([]);
    expect(found(pi({ busyPorts: [{ port: 2379, program: null }] }), { role: "agent" })).toEqual([]);
    expect(found(pi({ cgroupVersion: 1 }), { version: "v1.34.1+k3s1" })[0]).toMatch(/^warning/);
  });

  it("do not tell the owner of a USB SSD to use an SSD", () => {
    expect(found(pi({ disk: { type: "usb", syncMs: 3 } }), { datastore: "etcd" })).toEqual([]);
  });

  it("refuse a disk that the restart for the memory cgroup would unmount", () => {
    expect(found(pi({ memoryCgroup: "off", disk: { temporaryMount: "/mnt/ssd" } }))).toContain(
      "problem: The disk at /mnt/ssd will not be mounted after a restart",
    );
  });

  it.each<[string, Parameters<typeof pi>[0], string]>([
    ["a missing route", { defaultRoute: null }, "nmcli connection modify"],
    ["a missing address", { addresses: [] }, "nmtui"],
    ["a port in use", { busyPorts: [{ port: 6443, program: "nginx" }] }, "systemctl disable --now"],
    ["a clock in the future", { nowMs: NOW_MS + 86_400_000 }, "timesync/clock"],
  ])("suggest a fix for %s that survives a restart", (_, changes, expected) => {
    expect(findObstacles(pi(changes), server)[0]?.advice).toContain(expected);
  });

  it("give advice for every problem", () => {
    const broken = pi({
      memoryCgroup: "missing",
      defaultRoute: null,
      disk: { freeBytes: 0 },
      memoryBytes: 1,
    });
    const problems = findObstacles(broken, server).filter(({ kind }) => kind === "problem");
    expect(problems).toHaveLength(4);
    for (const { advice } of problems) expect(advice).toMatch(/\.$|eth0$/);
  });
});
