// Features: clusters, alerts
import type { ClusterView } from "@pi-controller/clusters/contract";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { K3S_DATA, moveDataToUnpluggedDisk, plugInDisk } from "../support/machines/data-disk.ts";
import type { Machine } from "../support/machines/machine.ts";
import { type MachineCluster, startMachineCluster } from "../support/machines/machine-cluster.ts";
import { podSpec, workload } from "../support/machines/pod-manifests.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const PATIENTLY = { timeout: 240_000, interval: 2_000 };
const RECEIVER = `require("node:http").createServer(async (request, response) => {
  require("node:fs").appendFileSync("/run/alerts", await require("node:stream/consumers").text(request) + "\\n");
  response.end();
}).listen(9000)`;

describe.skipIf(skipWithout(capabilities.kubernetesMachines))("a cluster with a data disk", () => {
  const cleanup = new Cleanup();
  let cluster: MachineCluster;
  let server: Machine;
  let agent: Machine;
  const shell = (machine: Machine, script: string) => machine.run(["sh", "-ec", script]);
  const view = () => cluster.command<ClusterView>("GET", "clusters/home");
  const drift = async () => (await view()).nodes.flatMap((node) => node.drift).join("\n");
  const alerts = () => agent.run(["cat", "/run/alerts"]);
  const inPod = (script: string) => cluster.kubectl("exec", "pi-a-0", "--", "sh", "-c", script);

  beforeAll(async () => {
    cluster = await startMachineCluster(cleanup);
    [server, agent] = [cluster.machine("pi-a"), cluster.machine("pi-b")];
    await agent.run(["systemd-run", "/usr/lib/pi-controller/node", "-e", RECEIVER]);
    const url = `http://${agent.host.address}:9000/`;
    await cluster.pictl("alerts", "channels", "create", "hook", "webhook", "--url", url, "--delay", "1s");
    const container = { volumeMounts: [{ name: "data", mountPath: "/data" }] };
    const volumes = [
      { name: "data", hostPath: { path: `${K3S_DATA}/storage/notes`, type: "DirectoryOrCreate" } },
    ];
    await cluster.apply(
      ["pi-a", "pi-b"].map((node) =>
        workload("StatefulSet", node, { ...podSpec({ node, container }), volumes }),
      ),
    );
    await cluster.becomesReady("pod/pi-a-0");
    await inPod("echo milk > /data/list");
  });
  afterAll(() => cleanup.run());
  beforeEach(({ onTestFailed }) =>
    onTestFailed(async () => {
      for (const machine of cluster.machines)
        console.error(
          await shell(machine, "journalctl -n 60 -u 'k3s*' -u 'var-lib-rancher*' -u pi-controller"),
        );
    }),
  );

  it("shows its total and used resources", async () => {
    await expect.poll(view, PATIENTLY).toMatchObject({ state: "ready", usage: { nodes: 2 } });
    expect(await cluster.pictl("clusters", "list")).toMatch(/[\d.]+\/\d+( +[\d.]+\/[\d.]+ GiB){2}/);
  });

  it("adds the guard to a unit that lacks it", async () => {
    await shell(
      server,
      `sed -i /data-guard/d /etc/systemd/system/k3s.service
      rm /etc/rancher/k3s/data-guard /etc/rancher/k3s/required-data
      systemctl daemon-reload
      systemctl restart pi-controller`,
    );
    await expect
      .poll(() => shell(server, "systemctl show k3s --property=ExecStartPre"), PATIENTLY)
      .toContain("data-guard");
  });

  it("sends an alert instead of starting an empty cluster when the disk is missing at boot", async () => {
    await moveDataToUnpluggedDisk(server);
    await cluster.cutPower("pi-a");
    await expect.poll(alerts, PATIENTLY).toContain("Cluster home: K3s on pi-a is missing its data");
    expect(await alerts()).toContain(`no disk is mounted at ${K3S_DATA}. Connect the disk`);
    expect(await drift()).toContain("no disk is mounted");
    expect(await server.run(["ls", "-A", K3S_DATA])).toBe("");
  });

  it("shows the problem in the doctor's report", async () => {
    const id = (await view()).nodes.find(({ name }) => name === "pi-a")?.node;
    const { checks } = await cluster.command<{ checks: unknown[] }>("GET", `nodes/${id}/doctor`);
    expect(checks).toContainEqual(expect.objectContaining({ name: "Cluster", status: "warning" }));
  });

  it("starts by itself with its pod's data when the disk arrives", async () => {
    await plugInDisk(server);
    await expect.poll(() => inPod("cat /data/list"), PATIENTLY).toBe("milk");
  });

  it("sends the all-clear, and no other alert about the cluster", async () => {
    await expect.poll(alerts, PATIENTLY).toContain("has its data again");
    expect([...new Set((await alerts()).match(/Cluster home: [\w -]+\w/g))]).toEqual([
      "Cluster home: K3s on pi-a is missing its data",
      "Cluster home: K3s on pi-a has its data again",
    ]);
    await expect.poll(view, PATIENTLY).toMatchObject({ state: "ready" });
  });

  it("notices a broken pod network between nodes that Kubernetes calls ready", async () => {
    const route = await waitFor("a route to the agent's pods", () =>
      shell(server, "ip route | grep '^10.42.* via '"),
    );
    // A peer checks soon after it starts.
    await shell(server, `ip route replace blackhole ${route.split(" ")[0]}; systemctl restart pi-controller`);
    await expect.poll(drift, PATIENTLY).toContain("through the pod network");
    await shell(server, `ip route replace ${route}`);
    await expect.poll(view, PATIENTLY).toMatchObject({ state: "ready" });
  });

  it("leaves K3s stopped when it exits with etcd's tombstone", async () => {
    const etcd = `${K3S_DATA}/server/db/etcd`;
    await shell(
      server,
      `mkdir -p ${etcd}; touch ${etcd}/tombstone; systemctl kill --kill-who=main --signal=KILL k3s`,
    );
    await expect
      .poll(() => shell(server, "systemctl show k3s --property=ActiveState"), PATIENTLY)
      .toContain("=inactive");
  });
});
