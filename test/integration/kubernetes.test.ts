import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterChange, ClusterView } from "@pi-controller/clusters";
import { simulatedPlace } from "@pi-controller/hosts/simulated";
import type { OperationView } from "@pi-controller/operations";
import { afterEach, expect, it } from "vitest";
import { bearer } from "../../scripts/mesh-setup.ts";
import { startK3sMirror } from "../k3s/mirror.ts";
import { prepareForStandIn } from "../k3s/simulated-machine.ts";
import { enrolMesh } from "../support/meshes.ts";
import { endOf } from "../support/operation-end.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { encodingsOf } from "../support/secrets.ts";
import { waitFor } from "../support/wait.ts";

const VERSION = "v1.37.2+k3s1";
const PATIENTLY = { timeout: 60_000, interval: 200 };
const cleanup = new Cleanup();
afterEach(() => cleanup.run());

function ended(peer: PeerProcess, id: string): Promise<OperationView> {
  const read = async () => (await peer.request(`/api/v1/operations/${id}`)).body as OperationView;
  return endOf(read, 120_000);
}

async function seesNoCluster(peer: PeerProcess): Promise<void> {
  await expect
    .poll(async () => (await peer.request("/api/v1/clusters")).body, PATIENTLY)
    .toEqual({ items: [] });
}

/** Tokens and keys as they are on a machine, where they belong. */
function secretsOn({ dataDirectory }: PeerProcess): string[] {
  const read = (path: string) => readFileSync(join(simulatedPlace(dataDirectory).root, path), "utf8");
  const settings = read("etc/rancher/k3s/config.yaml");
  if (settings.includes("server:")) return [/token: "(?:.*::)?(.+)"/.exec(settings)?.[1] ?? ""];
  const key = /client-key-data: (\S+)/.exec(read("etc/rancher/k3s/k3s.yaml"))?.[1] ?? "";
  const token = read("var/lib/rancher/k3s/server/token").trim();
  return [key.slice(100, 160), token.slice(token.lastIndexOf(":") + 1)];
}

/** What a peer has written beside its simulated machine, and all that it tells of what was done. */
async function tracesOf(peer: PeerProcess): Promise<Buffer> {
  const files = readdirSync(peer.dataDirectory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.parentPath.includes("simulated-machine"))
    .map(({ name, parentPath }) => readFileSync(join(parentPath, name)));
  const paths = ["clusters", "operations", "events?limit=500", "audit?limit=500"];
  const answers = await Promise.all(paths.map((path) => peer.request(`/api/v1/${path}`)));
  return Buffer.concat([...files, Buffer.from(JSON.stringify(answers) + peer.log)]);
}

/** Files of the machines of peers, beside what simulates them. */
function machineFiles(peers: readonly PeerProcess[]): string[] {
  return peers.flatMap(({ dataDirectory, name }) =>
    readdirSync(simulatedPlace(dataDirectory).root, { recursive: true, withFileTypes: true })
      .filter((entry) => !entry.isDirectory() && entry.name !== ".keep")
      .map((entry) => `${name}: ${join(entry.parentPath, entry.name)}`),
  );
}

it("nodes make a cluster of themselves, though the one that was asked dies, and take it apart again", async () => {
  const mirror = await startK3sMirror(cleanup.temporaryDirectory(), [VERSION]);
  cleanup.add(() => mirror.stop());
  const flags = [...mirror.flags, "--log-level", "debug"];
  const peers = await enrolMesh(cleanup, 3, { meshName: "pis", flags });
  const [first, second, third] = peers as [PeerProcess, PeerProcess, PeerProcess];
  for (const { dataDirectory } of peers) prepareForStandIn(dataDirectory);

  const nodes = (await first.nodes()).map(({ id }) => ({ node: id }));
  const plan = await second.send("POST", "/api/v1/clusters", { id: "home", nodes, dryRun: true });
  expect(plan).toMatchObject({ status: 202, body: { canStart: true, version: VERSION } });
  const files = machineFiles(peers);

  // Called off in the middle, it leaves the machines as they were.
  const begun = (await second.send("POST", "/api/v1/clusters", { id: "home", nodes })).body as ClusterChange;
  const path = `/api/v1/operations/${begun.operation.id}`;
  await waitFor(
    "nodes join the first one",
    async () => {
      const { steps } = (await third.request(path)).body as OperationView;
      return steps.some(({ id, state }) => id.startsWith("join.") && state === "running");
    },
    { withinMs: 60_000, everyMs: 50 },
  );
  expect(await third.request(`${path}/cancel`, { method: "POST" })).toMatchObject({ status: 202 });
  expect(await ended(first, begun.operation.id)).toMatchObject({ state: "cancelled", problem: null });
  await seesNoCluster(first);
  expect(machineFiles(peers)).toEqual(files);

  const created = await third.send("POST", "/api/v1/clusters", { id: "home", nodes });
  expect(created).toMatchObject({ status: 202, body: { operation: { state: "running" } } });
  await third.kill("SIGKILL");
  const again = cleanup.peer(await third.again(flags));
  const { operation } = created.body as ClusterChange;
  expect(await ended(first, operation.id)).toMatchObject({ state: "done", problem: null });

  // This node has just come back, and may not have heard from the server yet.
  await expect
    .poll(async () => (await again.request("/api/v1/clusters/home")).body as ClusterView, PATIENTLY)
    .toMatchObject({ state: "ready", summary: "All 3 nodes are ready" });
  const kubeconfig = await fetch(`${again.url}/api/v1/clusters/home/kubeconfig`, {
    headers: bearer(again.access),
  });
  expect(await kubeconfig.text()).toMatch(/server: https:\/\/127\.[\d.]+:6443/);
  const secrets = [first, second, again].flatMap(secretsOn);
  expect(secrets).toHaveLength(4);
  for (const peer of [first, second, again]) {
    const traces = await tracesOf(peer);
    for (const secret of secrets) {
      expect(secret.length).toBeGreaterThan(10);
      expect(encodingsOf(secret).some((form) => traces.includes(form))).toBe(false);
    }
  }

  const deleted = await first.request("/api/v1/clusters/home", { method: "DELETE" });
  expect(await ended(first, (deleted.body as ClusterChange).operation.id)).toMatchObject({ state: "done" });
  await seesNoCluster(second);
  expect(machineFiles(peers)).toEqual(files);
}, 240_000);
