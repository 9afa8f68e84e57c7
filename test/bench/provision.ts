// How long four fresh machines take to become a cluster, beside a plain script: `npm run bench -- provision`.
//
// The machines have systemd, sshd and peers of one mesh, and one of them has K3s' files. In turns, the mesh makes a cluster of them,
// and a script does by SSH what K3s' quick start says, machine after machine. K3s is played by a stand-in that takes 5 s to be ready.
// The other figure is of the same plan with 1 and 32 agents, on a virtual clock: as many machines would measure this one.
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { ClusterChange } from "@pi-controller/clusters";
import type { NodeView } from "@pi-controller/schema";
import { claimMesh, createJoinToken } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { capabilities } from "../capabilities.ts";
import { writeRelease } from "../k3s/mirror.ts";
import { kubectlProgram } from "../support/kubernetes-tools.ts";
import {
  askOver,
  type Command,
  commandOver,
  install,
  shownCode,
  succeeds,
} from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { Cleanup } from "../support/peer-process.ts";
import { median } from "../support/statistics.ts";
import { waitFor } from "../support/wait.ts";
import { secondsWithAgents } from "./provision/simulated-agents.ts";

const { values: flags } = parseArgs({ options: { rounds: { type: "string", default: "3" } } });
const NAMES = ["pi-a", "pi-b", "pi-c", "pi-d"];
/** The last minor version that runs with cgroups v1, which the machines have where this computer has it. */
const VERSION = "v1.34.3+k3s1";
const READY_MS = 5_000;
const WITHIN_MS = 300_000;
const IMPORT = "/var/lib/pi-controller/import";
const REMOVAL = `systemctl disable --quiet --now k3s
rm -rf /usr/local/bin/k3s /etc/systemd/system/k3s.service /etc/rancher /var/lib/rancher /var/lib/kubelet
systemctl daemon-reload`;

for (const { name, missing } of [capabilities.machines, capabilities.kubernetes]) {
  if (missing !== undefined) throw new Error(`This needs ${name}: ${missing}`);
}
const cleanup = new Cleanup();
try {
  const release = cleanup.temporaryDirectory();
  await writeRelease(release, VERSION);
  const lan = await MachineLan.start(cleanup);
  const machines: Machine[] = [];
  for (const name of NAMES) machines.push(await lan.boot(name));
  const laptop = await lan.boot("laptop");
  for (const machine of machines) {
    await machine.run(["systemctl", "set-environment", `K3S_STAND_IN_READY_MS=${READY_MS}`]);
  }
  // K3s has one inside, the stand-in has not.
  await machines[0]?.copy(kubectlProgram, "/usr/local/bin/kubectl");
  await prepareScript(laptop, machines, release);
  const command = await makeMesh(laptop, machines, release);

  const times = { ready: [] as number[], script: [] as number[] };
  for (let round = 0; round < Number(flags.rounds); round++) {
    times.ready.push(await secondsByMesh(command));
    times.script.push(await secondsByScript(laptop, machines));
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

/** Lets the laptop log in as root by its key, and gives it K3s' program. */
async function prepareScript(laptop: Machine, machines: readonly Machine[], release: string): Promise<void> {
  await laptop.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "/root/.ssh/id_ed25519"]);
  const key = await laptop.run(["cat", "/root/.ssh/id_ed25519.pub"]);
  for (const machine of machines) {
    mkdirSync(machine.path("/root/.ssh"), { recursive: true, mode: 0o700 });
    writeFileSync(machine.path("/root/.ssh/authorized_keys"), `${key}\n`, { mode: 0o600 });
  }
  await laptop.copy(join(import.meta.dirname, "provision/quick-start.sh"), "/root/quick-start.sh");
  await laptop.copy(join(release, process.arch === "arm64" ? "k3s-arm64" : "k3s"), "/root/k3s");
}

/** @returns the API of the first machine, once all are members and it has K3s' files */
async function makeMesh(laptop: Machine, machines: readonly Machine[], release: string): Promise<Command> {
  const [file = ""] = await makePackages([ownArchitecture()]);
  const [first, ...others] = machines;
  if (first === undefined) throw new Error("There are machines");
  await install(first, file);
  const ask = askOver(laptop, first);
  const access = await claimMesh(ask, { code: await shownCode(first), meshName: "bench" });
  const token = await createJoinToken(ask, access);
  for (const machine of others) {
    await machine.run(["tee", "/boot/join-token"], token);
    await install(machine, file);
  }
  const command = commandOver(ask, access);
  cpSync(release, first.path(`${IMPORT}/${VERSION}`), { recursive: true });
  await command("POST", "k3s-releases/import", { version: VERSION });
  await waitFor(
    "all are there, with K3s' files",
    async () => {
      const { items } = await command<{ items: readonly NodeView[] }>("GET", "nodes");
      const isAlive =
        items.filter(({ membership }) => membership.state === "alive").length === machines.length;
      const { items: files } = await command<{ items: readonly unknown[] }>("GET", "k3s-releases");
      return isAlive && files.length > 0;
    },
    { withinMs: WITHIN_MS },
  );
  return command;
}

async function secondsByMesh(command: Command): Promise<number> {
  const { items } = await command<{ items: readonly NodeView[] }>("GET", "nodes");
  const startedMs = performance.now();
  const request = { id: "bench", nodes: items.map(({ id }) => ({ node: id })) };
  // Ends when Kubernetes calls all nodes ready.
  const { operation } = await command<ClusterChange>("POST", "clusters", request);
  await succeeds(command, operation, WITHIN_MS);
  const seconds = (performance.now() - startedMs) / 1_000;
  const removal = await command<ClusterChange>("DELETE", "clusters/bench");
  await succeeds(command, removal.operation, WITHIN_MS);
  return seconds;
}

async function secondsByScript(laptop: Machine, machines: readonly Machine[]): Promise<number> {
  const startedMs = performance.now();
  await laptop.run(["env", "--chdir=/root", "sh", "quick-start.sh", ...machines.map(({ name }) => name)]);
  const seconds = (performance.now() - startedMs) / 1_000;
  for (const machine of machines) await machine.run(["sh", "-c", REMOVAL]);
  return seconds;
}
