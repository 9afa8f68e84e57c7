// Features: clusters
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { ClusterDiary, PATIENTLY } from "../support/machines/cluster-diary.ts";
import { type MachineCluster, startMachineCluster } from "../support/machines/machine-cluster.ts";
import { Cleanup } from "../support/peer-process.ts";

const POLL = { timeout: PATIENTLY.withinMs, interval: 3_000 };

// The tests share one cluster, and change it in this order.
describe.skipIf(skipWithout(capabilities.kubernetesMachines))(
  "a cluster with one server and an agent",
  () => {
    const cleanup = new Cleanup();
    let cluster: MachineCluster;
    let diary: ClusterDiary;
    beforeAll(async () => {
      cluster = await startMachineCluster(cleanup);
      diary = await ClusterDiary.start(cleanup, cluster, "pi-b");
      await diary.write("a");
    });
    beforeEach(() => diary.showLogsOnFailure());
    afterAll(() => cleanup.run());

    async function heals(): Promise<void> {
      const [server, agent] = cluster.machines.map(({ host }) => host.address);
      await expect.poll(async () => (await diary.view()).apiUrls, POLL).toContain(`https://${server}:6443`);
      await diary.fetchKubeconfig("pi-a");
      await expect.poll(() => diary.addresses(), POLL).toBe(`${server} ${agent}`);
      await expect.poll(() => diary.view(), POLL).toMatchObject({ state: "ready" });
    }

    it("heals by itself when every address changes", async () => {
      diary.replaceRouter("10.77.0");
      await heals();
      expect(await diary.write("b")).toEqual({ pod: "a b", kubernetes: "a b" });
    });

    it("heals by itself when the two boot with each other's addresses", async () => {
      for (const machine of cluster.machines) await machine.pullPlug();
      cluster.machine("pi-a").host.changeAddress("10.77.0.102");
      cluster.machine("pi-b").host.changeAddress("10.77.0.101");
      await Promise.all(cluster.machines.map((machine) => machine.powerOn()));
      await heals();
      expect(await diary.write("c")).toEqual({ pod: "a b c", kubernetes: "a b c" });
    });
  },
);
