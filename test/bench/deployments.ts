// What deployments cost: `npm run bench -- deployments`.
//
// hundred_s       from the first of 100 submissions, of two replicas each, until the mesh reports that all have been applied to a
//                 real control plane. The rival is one `kubectl apply --server-side` of the children that the operator rendered.
// requests_each   the peer's requests to Kubernetes during that time, for each deployment.
// idle_requests   its requests in a minute in which nothing changes. Neither count includes Leases or watches.
// gateway_ms      what the gateway adds to a call, beside calling the pod directly.
//
// The first cluster has no kubelet, since two cores cannot run 200 pods. Its deployments therefore become `Degraded` after
// 30 s, so a slower run also counts those status writes and events.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { DeploymentSummary } from "@pi-controller/deployments/contract";
import { type LiveChild, RUNTIME_LABEL } from "@pi-controller/deployments/testing";
import { type KubeMesh, startKubeMesh } from "../support/kube-mesh.ts";
import { type Cleanup, type PeerProcess, withCleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";
import { gatewayOverheadMs } from "./deployments/gateway.ts";

const { values: flags } = parseArgs({ options: { deployments: { type: "string", default: "100" } } });
const COUNT = Number(flags.deployments);
const CONCURRENT_CLIENTS = 4;
const WITHIN = { withinMs: 600_000, everyMs: 250 };
const IDLE_MS = 60_000;
/** The leader reads the gateway's ConfigMap once more, up to 30 s after the last change. */
const SETTLING_MS = 35_000;

const { appliedS, idleRequests, requestsEach } = await withCleanup(measureOperator);
const gatewayMs = await withCleanup(gatewayOverheadMs);
console.log(
  `deployments hundred_s=${appliedS.toFixed(1)} requests_each=${requestsEach.toFixed(2)} ` +
    `idle_requests=${idleRequests} gateway_ms=${gatewayMs.toFixed(2)}`,
);
process.exit(0);

async function measureOperator(cleanup: Cleanup) {
  const log = join(cleanup.temporaryDirectory(), "requests");
  writeFileSync(log, "");
  const preload = new URL("deployments/request-log.ts", import.meta.url).href;
  const mesh = await startKubeMesh(cleanup, 1, {
    env: [{ NODE_OPTIONS: `--import=${preload}`, REQUEST_LOG: log }],
  });
  const [peer] = mesh.peers;
  if (peer === undefined) throw new Error("The mesh has no peers");

  // The first deployment elects a leader, installs the CRD and opens the watches.
  await submit(peer, "first");
  await waitUntilAll(peer, ["Degraded"]);
  const applying = await observe(log, async () => {
    let submitted = 0;
    const client = async () => {
      while (submitted < COUNT) await submit(peer, `app-${submitted++}`);
    };
    await Promise.all(Array.from({ length: CONCURRENT_CLIENTS }, client));
    await waitUntilAll(peer, ["Progressing", "Degraded"]);
  });
  console.log(`applied in ${applying.seconds.toFixed(1)} s, with ${summary(applying.requests)}`);

  await waitUntilAll(peer, ["Degraded"]);
  await sleep(SETTLING_MS);
  const idle = await observe(log, () => sleep(IDLE_MS));
  console.log(`idle minute: ${summary(idle.requests)}`);

  const kubectlS = await timeKubectl(mesh, cleanup);
  console.log(`kubectl apply: ${kubectlS.toFixed(1)} s; ratio ${(applying.seconds / kubectlS).toFixed(2)}`);
  return {
    appliedS: applying.seconds,
    requestsEach: applying.requests.length / COUNT,
    idleRequests: idle.requests.length,
  };
}

async function submit(peer: PeerProcess, app: string): Promise<void> {
  const { body, status } = await peer.request("/api/v2/deployments", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ source: `name: ${app}\nimage: hello:1.0\nport: 8080\nmin_replicas: 2` }),
    timeoutMs: WITHIN.withinMs,
  });
  if (status >= 300) throw new Error(`${app} was refused: ${JSON.stringify(body)}`);
}

async function waitUntilAll(peer: PeerProcess, states: readonly string[]): Promise<void> {
  const areAll = async () => {
    const { items } = (await peer.request("/api/v2/deployments")).body as { items: DeploymentSummary[] };
    return items.every(({ status }) => states.includes(status.units[0]?.state ?? ""));
  };
  await waitFor(`all deployments are ${states.join(" or ")}`, areAll, WITHIN);
}

/** @returns how long `work` takes, and the peer's requests to Kubernetes meanwhile */
async function observe(log: string, work: () => Promise<unknown>) {
  const before = readFileSync(log, "utf8").length;
  const startedMs = performance.now();
  await work();
  const seconds = (performance.now() - startedMs) / 1_000;
  const lines = readFileSync(log, "utf8").slice(before).split("\n");
  return {
    seconds,
    requests: lines.filter((line) => / \/apis?\//.test(line) && !/\/leases\b|watch=true/.test(line)),
  };
}

/** Such as `100 POST classruntimes, 100 PATCH services`. */
function summary(requests: readonly string[]): string {
  const kinds = Map.groupBy(requests, (request) =>
    request.replace(/\?.*/, "").replace(/\/apis?\/.*?v1\/(?:namespaces\/[^/]+\/)?([^/]+)(?:\/[^/]+)?/, "$1"),
  );
  return [...kinds].map(([kind, { length }]) => `${length} ${kind}`).join(", ") || "no requests";
}

/** Applies copies of the operator's children to another namespace. @returns seconds */
async function timeKubectl(mesh: KubeMesh, cleanup: Cleanup): Promise<number> {
  const selector = `--selector=${RUNTIME_LABEL}=first`;
  const listed = await mesh.kubectl([
    "get",
    "deployments,services,pdb",
    "--namespace=apps",
    selector,
    "--output=json",
  ]);
  const { items } = JSON.parse(listed) as { items: (LiveChild & { apiVersion: string; kind: string })[] };
  const sample = items.map(({ apiVersion, kind, metadata, spec }) =>
    JSON.stringify({
      apiVersion,
      kind,
      metadata: { name: metadata.name, namespace: "rival" },
      spec: { ...spec, clusterIP: undefined, clusterIPs: undefined },
    }),
  );
  const copies = Array.from({ length: COUNT }, (_, index) =>
    sample.join("\n").replaceAll("first", `app-${index}`),
  );
  const file = join(cleanup.temporaryDirectory(), "rival.json");
  writeFileSync(file, copies.join("\n"));
  await mesh.kubectl(["create", "namespace", "rival"]);
  const startedMs = performance.now();
  await mesh.kubectl(["apply", "--server-side", "--filename", file]);
  return (performance.now() - startedMs) / 1_000;
}
