// Features: clusters
// One real loss of a coordinator. `coordinator-loss.test.ts` of the clusters feature has every phase, on the virtual clock.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterChange, ClusterView } from "@pi-controller/clusters";
import { simulatedPlace } from "@pi-controller/hosts/simulated";
import type { OperationView } from "@pi-controller/operations";
import type { EventPage } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bearer } from "../../scripts/mesh-setup.ts";
import { type K3sMirror, startK3sMirror } from "../k3s/mirror.ts";
import { prepareForStandIn } from "../k3s/simulated-machine.ts";
import { startMesh } from "../support/meshes.ts";
import { endOf } from "../support/operation-end.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { encodingsOf } from "../support/secrets.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const VERSION = "v1.37.2+k3s1";
const POLL = { interval: 200 };

async function operationAt(peer: PeerProcess, id: string): Promise<OperationView> {
  return (await peer.request(`/api/v2/operations/${id}`)).body as OperationView;
}

function ended(peer: PeerProcess, id: string): Promise<OperationView> {
  return endOf(() => operationAt(peer, id), PATIENCE_MS);
}

async function seesNoCluster(peer: PeerProcess): Promise<void> {
  await expect.poll(async () => (await peer.request("/api/v2/clusters")).body, POLL).toEqual({ items: [] });
}

/** The tokens and keys on a machine, read from their proper locations. */
function secretsOn({ dataDirectory }: PeerProcess): string[] {
  const read = (path: string) => readFileSync(join(simulatedPlace(dataDirectory).root, path), "utf8");
  const settings = read("etc/rancher/k3s/config.yaml");
  if (settings.includes("server:")) return [/token: "(?:.*::)?(.+)"/.exec(settings)?.[1] ?? ""];
  const key = /client-key-data: (\S+)/.exec(read("etc/rancher/k3s/k3s.yaml"))?.[1] ?? "";
  const token = read("var/lib/rancher/k3s/server/token").trim();
  return [key.slice(100, 160), token.slice(token.lastIndexOf(":") + 1)];
}

/** What a peer has written outside its simulated machine, and all that it reports about operations. */
async function tracesOf(peer: PeerProcess): Promise<Buffer> {
  const files = readdirSync(peer.dataDirectory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.parentPath.includes("simulated-machine"))
    .map(({ name, parentPath }) => readFileSync(join(parentPath, name)));
  const paths = ["clusters", "operations", "events?limit=500", "audit?limit=500"];
  const answers = await Promise.all(paths.map((path) => peer.request(`/api/v2/${path}`)));
  return Buffer.concat([...files, Buffer.from(JSON.stringify(answers) + peer.log)]);
}

/** The files of the peers' machines, excluding the simulation's own. */
function machineFiles(peers: readonly PeerProcess[]): string[] {
  return peers.flatMap(({ dataDirectory, name }) =>
    readdirSync(simulatedPlace(dataDirectory).root, { recursive: true, withFileTypes: true })
      .filter((entry) => !entry.isDirectory() && entry.name !== ".keep")
      .map((entry) => `${name}: ${join(entry.parentPath, entry.name)}`),
  );
}

/**
 * Steps that a node has run twice, according to the logs of its processes, oldest first. A step that was interrupted by a
 * crash runs again.
 */
function repeated(processes: readonly PeerProcess[]): string[] {
  const done = new Set<string>();
  return processes.flatMap(({ log }) => {
    const running = new Set<string>();
    const lines = log.split("\n").filter((line) => line.includes('"step":') && line.includes('"state":'));
    return lines.flatMap((line) => {
      const { step, state } = JSON.parse(line) as { readonly step: string; readonly state: string };
      const isAgain = done.has(step) || running.has(step) === (state === "running");
      if (state === "running") running.add(step);
      else running.delete(step);
      if (state === "done") done.add(step);
      return isAgain ? [`${step}: ${state}`] : [];
    });
  });
}

// The tests share one mesh, and run in this order.
describe("a cluster of three peer processes", () => {
  const cleanup = new Cleanup();
  let mirror: K3sMirror;
  let flags: readonly string[];
  let peers: [PeerProcess, PeerProcess, PeerProcess];
  let request: object;
  let filesBefore: readonly string[];
  /** A peer that was not killed while the cluster was created. */
  let survivor: PeerProcess;

  beforeAll(async () => {
    mirror = await startK3sMirror(cleanup.temporaryDirectory(), [VERSION]);
    cleanup.add(() => mirror.stop());
    flags = [...mirror.flags, "--log-level", "debug"];
    peers = await startMesh(cleanup, 3, { flags });
    for (const { dataDirectory } of peers) prepareForStandIn(dataDirectory);
    request = { id: "home", nodes: (await peers[0].nodes()).map(({ id }) => ({ node: id })) };
    const plan = await peers[1].send("POST", "/api/v2/clusters", { ...request, dryRun: true });
    expect(plan).toMatchObject({ status: 202, body: { canStart: true, version: VERSION } });
    filesBefore = machineFiles(peers);
  });
  afterAll(() => cleanup.run());

  async function startCreation(): Promise<string> {
    const created = await peers[1].send("POST", "/api/v2/clusters", request);
    expect(created).toMatchObject({ status: 202, body: { operation: { state: "running" } } });
    return (created.body as ClusterChange).operation.id;
  }

  function untilRunning(id: string, stepPrefix: string): Promise<OperationView> {
    return waitFor(`a step ${stepPrefix}* runs`, async () => {
      const view = await operationAt(peers[2], id);
      const isRunning = view.steps.some((step) => step.id.startsWith(stepPrefix) && step.state === "running");
      return isRunning && view.coordinator !== null && view;
    });
  }

  it("is created although its coordinator is killed, and no finished step is repeated", async () => {
    // The creation cannot get past this phase until the files are released.
    const releaseFiles = mirror.hold();
    const id = await startCreation();
    const { coordinator } = await untilRunning(id, "fetch.");
    const name = (await peers[0].nodes()).find((node) => node.id === coordinator)?.name;
    const [killed, witness] = peers.toSorted(
      (a, b) => Number(b.name === name) - Number(a.name === name),
    ) as typeof peers;
    survivor = witness;
    await killed.kill("SIGKILL");
    releaseFiles();
    const hasTakenOver = async () =>
      ![coordinator, null].includes((await operationAt(witness, id)).coordinator);
    await waitFor("another node coordinates", hasTakenOver);
    const restarted = cleanup.peer(await killed.again(flags));
    peers[peers.indexOf(killed)] = restarted;

    const operation = await ended(witness, id);
    expect(operation).toMatchObject({ state: "done", problem: null });
    await expect
      .poll(async () => (await restarted.request("/api/v2/clusters/home")).body as ClusterView, POLL)
      .toMatchObject({ state: "ready", summary: "All 3 nodes are ready" });
    const lives = peers.map((peer) => (peer === restarted ? [killed, peer] : [peer]));
    expect(lives.flatMap(repeated)).toEqual([]);
    const begun = lives.flat().flatMap(({ log }) => log.match(/: running"/g) ?? []);
    expect(begun.length).toBeGreaterThanOrEqual(operation.steps.length);
  });

  it("provides a kubeconfig, and leaves no trace of its secrets in any peer", async () => {
    const { access, url } = peers[2];
    const kubeconfig = await fetch(`${url}/api/v2/clusters/home/kubeconfig`, { headers: bearer(access) });
    expect(await kubeconfig.text()).toMatch(/server: https:\/\/127\.[\d.]+:6443/);
    const secrets = peers.flatMap(secretsOn);
    expect(secrets).toHaveLength(4);
    for (const peer of peers) {
      const traces = await tracesOf(peer);
      for (const secret of secrets) {
        expect(secret.length).toBeGreaterThan(10);
        expect(encodingsOf(secret).some((form) => traces.includes(form))).toBe(false);
      }
    }
  });

  it("leaves the machines as they were when it is deleted", async () => {
    const deleted = await peers[0].request("/api/v2/clusters/home", { method: "DELETE" });
    const { id } = (deleted.body as ClusterChange).operation;
    expect(await ended(peers[0], id)).toMatchObject({ state: "done" });
    await seesNoCluster(peers[1]);
    expect(machineFiles(peers)).toEqual(filesBefore);
  });

  it("has events for its operations, and one for each node that joined or left it", async () => {
    const types = async (cluster: string) => {
      const { items } = (await survivor.request(`/api/v2/events?cluster=${cluster}`)).body as EventPage;
      // How often the coordinator changes depends on which nodes the tests above have killed.
      return items.flatMap(({ type }) => (type === "operation.taken-over" ? [] : type)).toSorted();
    };
    await expect
      .poll(() => types("home"), POLL)
      .toEqual([
        ...peers.map(() => "kubernetes.node.joined"),
        ...peers.map(() => "kubernetes.node.left"),
        ...["operation.ended", "operation.ended", "operation.started", "operation.started"],
      ]);
    expect((await survivor.request("/api/v2/events?cluster=lab")).status).toBe(404);
  });

  it("leaves the machines as they were when its creation is cancelled while nodes join", async () => {
    // K3s does not become ready on the agents, so the creation cannot end first.
    const { nodes } = (await peers[1].send("POST", "/api/v2/clusters", { ...request, dryRun: true }))
      .body as ClusterChange;
    for (const { dataDirectory, name } of peers) {
      if (nodes.some((node) => node.name === name && node.role === "agent"))
        prepareForStandIn(dataDirectory, { K3S_STAND_IN_READY_MS: "3600000" });
    }
    const id = await startCreation();
    // An accepted creation survives the node that accepted it, even before it has a coordinator.
    await peers[1].kill("SIGKILL");
    peers[1] = cleanup.peer(await peers[1].again(flags));
    await untilRunning(id, "join.");
    const cancelled = await peers[2].request(`/api/v2/operations/${id}/cancel`, { method: "POST" });
    expect(cancelled).toMatchObject({ status: 202 });
    expect(await ended(peers[0], id)).toMatchObject({ state: "cancelled", problem: null });
    await seesNoCluster(peers[0]);
    expect(machineFiles(peers)).toEqual(filesBefore);
  });
});
