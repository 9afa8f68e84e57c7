// Features: clusters
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readEtcdStatus } from "@pi-controller/clusters/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { freePorts } from "../support/free-ports.ts";
import { kubernetesPath } from "../support/kubernetes-tools.ts";
import { Cleanup } from "../support/peer-process.ts";

const QUOTA_BYTES = 500_000;

describe.skipIf(skipWithout(capabilities.kubernetes))("the status of a real etcd", () => {
  const cleanup = new Cleanup();
  const members: ChildProcess[] = [];
  let ports: readonly number[];
  const url = (kind: "client" | "metrics" | "peer", member: number): string =>
    `http://127.0.0.1:${ports[member * 3 + ["client", "metrics", "peer"].indexOf(kind)]}`;
  const status = () => readEtcdStatus(url("metrics", 0));

  beforeAll(async () => {
    ports = await freePorts(9);
    for (const member of [0, 1, 2]) {
      const flags = [
        `--name=${member}`,
        `--data-dir=${cleanup.temporaryDirectory()}`,
        `--quota-backend-bytes=${QUOTA_BYTES}`,
        `--listen-client-urls=${url("client", member)}`,
        `--advertise-client-urls=${url("client", member)}`,
        `--listen-metrics-urls=${url("metrics", member)}`,
        `--listen-peer-urls=${url("peer", member)}`,
        `--initial-advertise-peer-urls=${url("peer", member)}`,
        `--initial-cluster=${[0, 1, 2].map((each) => `${each}=${url("peer", each)}`).join()}`,
      ];
      const child = spawn("etcd", flags, { env: { PATH: kubernetesPath }, stdio: "ignore" });
      const exited = once(child, "exit");
      members.push(child);
      cleanup.add(async () => {
        child.kill("SIGKILL");
        await exited;
      });
    }
  });
  afterAll(() => cleanup.run());

  it("shows a healthy cluster", async () => {
    await expect
      .poll(status)
      .toMatchObject({ hasLeader: true, reachable: 3, alarm: undefined, quotaBytes: QUOTA_BYTES });
    expect((await status())?.databaseBytes).toBeGreaterThan(0);
  });

  it("shows the alarm of a full database", async () => {
    const body = JSON.stringify({ key: btoa("large"), value: btoa("x".repeat(QUOTA_BYTES)) });
    await fetch(`${url("client", 0)}/v3/kv/put`, { method: "POST", body });
    await expect.poll(status).toMatchObject({ alarm: "NOSPACE" });
  });

  it("shows a lost member", async () => {
    members[2]?.kill("SIGKILL");
    await expect.poll(status).toMatchObject({ hasLeader: true, reachable: 2 });
  });

  it("shows a lost quorum", async () => {
    members[1]?.kill("SIGKILL");
    await expect.poll(status).toMatchObject({ hasLeader: false, reachable: 1 });
  });

  it("is unknown once the member has exited", async () => {
    members[0]?.kill("SIGKILL");
    await expect.poll(status).toBeUndefined();
  });
});
