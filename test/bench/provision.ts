// How long four fresh machines take to become a cluster, compared with a plain script: `npm run bench -- provision`.
//
// The machines run peers of one mesh, and one of them has the K3s files. In turns, the mesh creates a cluster, and a script follows
// K3s' quick start over SSH, one machine after another. Both start real Kubernetes, through the stand-in for K3s.
// The last figure compares the same plan with 32 agents and with one, on a virtual clock: so many machines would overload this computer.
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { ClusterChange } from "@pi-controller/clusters";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { succeeds } from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import { createCluster, importRelease, writeClusterRelease } from "../support/machines/machine-cluster.ts";
import { type MachineMesh, startMachineMesh } from "../support/machines/machine-mesh.ts";
import { allowRootLogin } from "../support/machines/root-login.ts";
import { timeline } from "../support/operation-timeline.ts";
import { Cleanup } from "../support/peer-process.ts";
import { median } from "../support/statistics.ts";
import { secondsWithAgents } from "./provision/simulated-agents.ts";

const { values: flags } = parseArgs({ options: { rounds: { type: "string", default: "3" } } });
const NAMES = ["pi-a", "pi-b", "pi-c", "pi-d"];
const DELETED_WITHIN_MS = 300_000;
/** Undoes the script on one machine. No pod has run there. */
const REMOVAL = `systemctl disable --quiet --now k3s
rm -rf /usr/local/bin/k3s /etc/systemd/system/k3s.service /etc/rancher /var/lib/rancher/k3s /var/lib/kubelet /run/k3s
systemctl daemon-reload
iptables-save | grep -v KUBE- | iptables-restore`;

const cleanup = new Cleanup();
try {
  const mesh = await startMachineMesh(cleanup, NAMES);
  const release = await writeClusterRelease(cleanup);
  await importRelease(mesh, release);
  const laptop = await bootLaptop(mesh, release);

  const times = { ready: [] as number[], script: [] as number[] };
  for (let round = 0; round < Number(flags.rounds); round++) {
    times.ready.push(await secondsByMesh(mesh));
    times.script.push(await secondsByScript(laptop, mesh.machines));
    console.log(
      `round ${round + 1}: ${times.ready.at(-1)?.toFixed(1)} s, script ${times.script.at(-1)?.toFixed(1)} s`,
    );
  }
  const [ready, script] = [median(times.ready), median(times.script)];
  const [one, many] = [await secondsWithAgents(1), await secondsWithAgents(32)];
  console.log(`simulated: ${one.toFixed(1)} s with 1 agent, ${many.toFixed(1)} s with 32`);
  console.log(
    `provision nodes=${NAMES.length} ready_s=${ready.toFixed(1)} script_s=${script.toFixed(1)} ` +
      `ratio=${(ready / script).toFixed(2)} simulated_32_ratio=${(many / one).toFixed(2)}`,
  );
} finally {
  await cleanup.run();
}
process.exit(0);

/** Boots a machine that has the script and the K3s files, and whose key lets it log in to the others as root. */
async function bootLaptop({ lan, machines }: MachineMesh, release: string): Promise<Machine> {
  const laptop = await lan.boot("laptop");
  // It has the package like the others, but takes no part in the mesh.
  await laptop.run(["systemctl", "stop", "pi-controller"]);
  await allowRootLogin(laptop, machines);
  const architecture = ownArchitecture();
  await laptop.copy(join(import.meta.dirname, "provision/quick-start.sh"), "/root/quick-start.sh");
  await laptop.copy(join(release, architecture === "arm64" ? "k3s-arm64" : "k3s"), "/root/k3s");
  await laptop.copy(join(release, `k3s-airgap-images-${architecture}.tar.zst`), "/root/images.tar.zst");
  return laptop;
}

async function secondsByMesh(mesh: MachineMesh): Promise<number> {
  const startedMs = performance.now();
  const creation = await createCluster(mesh, 1);
  const seconds = (performance.now() - startedMs) / 1_000;
  console.log(`steps: ${timeline(creation)}`);
  const { operation } = await mesh.command<ClusterChange>("DELETE", "clusters/home");
  await succeeds(mesh.command, operation, DELETED_WITHIN_MS);
  return seconds;
}

async function secondsByScript(laptop: Machine, machines: readonly Machine[]): Promise<number> {
  const startedMs = performance.now();
  await laptop.run(["env", "--chdir=/root", "sh", "quick-start.sh", ...NAMES]);
  const seconds = (performance.now() - startedMs) / 1_000;
  for (const machine of machines) await machine.run(["sh", "-ec", REMOVAL]);
  return seconds;
}
