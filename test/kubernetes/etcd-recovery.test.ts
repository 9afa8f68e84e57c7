// Features: clusters
import { inspectEtcdFiles } from "@pi-controller/clusters/testing";
import { localFiles } from "@pi-controller/hosts";
import type { NodePage } from "@pi-controller/schema";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { ClusterDiary, PATIENTLY } from "../support/machines/cluster-diary.ts";
import { K3S_DATA, moveDataToUnpluggedDisk, plugInDisk } from "../support/machines/data-disk.ts";
import { type MachineCluster, startMachineCluster } from "../support/machines/machine-cluster.ts";
import { Cleanup } from "../support/peer-process.ts";

const POLL = { timeout: PATIENTLY.withinMs, interval: 3_000 };
const COMMAND = "pictl clusters recover home";

// The tests share one cluster, and change it in this order.
describe.skipIf(skipWithout(capabilities.kubernetesMachines))("a cluster with three servers", () => {
  const cleanup = new Cleanup();
  let cluster: MachineCluster;
  let diary: ClusterDiary;
  const entries: string[] = [];
  beforeAll(async () => {
    const names = ["pi-a", "pi-b", "pi-c"];
    cluster = await startMachineCluster(cleanup, { names, servers: 3, failureDetector: "default" });
    diary = await ClusterDiary.start(cleanup, cluster, "pi-c");
    await diary.logInAt("pi-c");
    await expectAllEntries();
  });
  beforeEach(() => diary.showLogsOnFailure());
  afterAll(() => cleanup.run());

  const recover = (flag = "--yes") => diary.pictl("clusters", "recover", "home", flag);
  const lost = () => [cluster.machine("pi-a"), cluster.machine("pi-b")];

  async function expectAllEntries(): Promise<void> {
    const entry = `day-${entries.length}`;
    entries.push(entry);
    expect(await diary.write(entry)).toEqual({ pod: entries.join(" "), kubernetes: entries.join(" ") });
  }

  async function recoverAsAdvised(): Promise<string> {
    const running = cluster.machines.filter(({ isOn }) => isOn);
    const alive = async () => {
      const { items } = JSON.parse(await diary.pictl("nodes", "list", "--output", "json")) as NodePage;
      return items.filter(({ membership }) => ["alive", "suspect"].includes(membership.state));
    };
    await expect.poll(async () => JSON.stringify(await diary.view()), POLL).toContain(COMMAND);
    await expect.poll(alive, POLL).toHaveLength(running.length);
    for (const { name } of running)
      await expect.poll(() => recover("--dry-run"), POLL).not.toContain(`${name} is down`);
    const plan = await recover("--dry-run");
    await recover();
    await diary.fetchKubeconfig("pi-c");
    await expect.poll(() => diary.addresses(), POLL).toBe(running.map(({ host }) => host.address).join(" "));
    await expectAllEntries();
    await expect.poll(() => diary.view(), POLL).toMatchObject({ state: "ready" });
    return plan;
  }

  it("shows in etcd's files how recent a server's data is", async () => {
    const files = localFiles({ root: cluster.machine("pi-c").path("/") });
    const revision = Number(
      await diary.kubectl("get", "secret/day-0", "--output=jsonpath={.metadata.resourceVersion}"),
    );
    const index = async () => (await inspectEtcdFiles(files)).appliedIndex;
    // Every revision is an entry of the log, which has few others.
    await expect.poll(index).toBeGreaterThan(revision);
    expect(await index()).toBeLessThan(2 * revision);
  });

  it("refuses a recovery while it has a quorum", async () => {
    await expect(recover()).rejects.toThrow(/has a quorum/);
  });

  it("keeps its data when its first server boots without its disk", async () => {
    const server = cluster.machine("pi-a");
    await diary.fetchKubeconfig("pi-c");
    await moveDataToUnpluggedDisk(server);
    await cluster.cutPower("pi-a");
    await expect.poll(async () => JSON.stringify(await diary.view()), POLL).toContain("no disk is mounted");
    expect(await server.run(["ls", "-A", K3S_DATA])).toBe("");
    await expectAllEntries();
    await plugInDisk(server);
    await expect.poll(() => diary.view(), POLL).toMatchObject({ state: "ready" });
    await diary.fetchKubeconfig("pi-a");
    await expectAllEntries();
  });

  it("is recovered in one operation after every address has changed", async () => {
    diary.replaceRouter("10.77.0");
    expect(await recoverAsAdvised()).toContain("pi-a moves from 10.99.0.1 to 10.77.0.101");
  });

  it("takes one server with a new address back without a reset", async () => {
    const { host } = cluster.machine("pi-b");
    host.changeAddress(host.address.replace(/\d+$/, "200"));
    expect(await recoverAsAdvised()).toContain("its API stays available");
  });

  it("is recovered from the third after losing two, of which one is revoked", async () => {
    for (const machine of lost()) await machine.pullPlug();
    await expect(diary.kubectl("get", "secrets", "--request-timeout=3s")).rejects.toThrow(/kubectl/);
    await diary.pictl("nodes", "revoke", "pi-a", "--yes");
    expect(await recoverAsAdvised()).toContain("continues with the data on pi-c");
  });

  it("stays the only cluster when the two lost servers return together", async () => {
    await Promise.all(lost().map((machine) => machine.powerOn()));
    for (const machine of lost()) {
      const state = async () => (await machine.attempt(["systemctl", "is-active", "k3s"])).stdout.trim();
      await expect.poll(state, POLL).toBe("inactive");
    }
    await expectAllEntries();
    expect(await diary.kubectl("get", "nodes", "--output=name")).toBe("node/pi-c");
  });
});
