// Features: clusters, pins, power
import type { ClusterChange, ClusterView } from "@pi-controller/clusters";
import type { OperationView } from "@pi-controller/operations";
import { afterEach, expect, it } from "vitest";
import { startK3sMirror } from "../k3s/mirror.ts";
import { prepareForStandIn } from "../k3s/simulated-machine.ts";
import { nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { endOf } from "../support/operation-end.ts";
import { allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf, drive, levelOf, reserveOutput } from "../support/pins.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

const get = async <Body>(peer: PeerProcess, path: string) =>
  (await peer.request(`/api/v2/${path}`)).body as Body;
const ended = (peer: PeerProcess, { id }: OperationView) =>
  endOf(() => get(peer, `operations/${id}`), PATIENCE_MS);

async function startPower(peer: PeerProcess, action: "restart" | "shutdown"): Promise<OperationView> {
  const started = await peer.send("POST", `/api/v2/power/${action}`, {
    all: true,
    password: peer.access.password,
  });
  expect(started).toMatchObject({ status: 202 });
  return started.body as OperationView;
}

it("restarts a cluster node by node, and shuts all nodes down only once", async () => {
  const mirror = await startK3sMirror(cleanup.temporaryDirectory(), ["v1.37.2+k3s1"]);
  cleanup.add(() => mirror.stop());
  const [a, b] = await startMesh(cleanup, 2, { flags: mirror.flags });
  for (const { dataDirectory } of [a, b]) prepareForStandIn(dataDirectory);
  const nodes = (await a.nodes()).map(({ id, name }) => ({
    node: id,
    role: name === "pi-a" ? "server" : "agent",
  }));
  const created = (await a.send("POST", "/api/v2/clusters", { id: "home", nodes })).body as ClusterChange;
  expect(await ended(a, created.operation)).toMatchObject({ state: "done" });
  const pin = await reserveOutput(clientOf(a), await nodeOf(b), "GPIO17", { onExpire: "low", ttlMs: null });
  await drive(clientOf(a), pin, "high");

  const wrongPassword = await a.send("POST", "/api/v2/power/restart", {
    all: true,
    password: "not my password",
  });
  expect(wrongPassword.status).toBe(401);
  expect((await a.send("POST", "/api/v2/power/plan", { action: "restart", all: true })).body).toMatchObject({
    nodes: [
      { name: "pi-b", pins: 1, cluster: "home", isDrained: true },
      { name: "pi-a", pins: 0, cluster: "home", isDrained: true },
    ],
    skipped: [],
  });
  const started = await startPower(a, "restart");
  // The peer of a simulated machine outlives its restart. A real one does not, and the operation must survive that.
  await waitFor("it is the turn of the node that was asked", async () => {
    const { steps } = await get<OperationView>(a, `operations/${started.id}`);
    return steps.some(({ state, title }) => title === "Restart pi-a" && state !== "waiting");
  });
  await a.kill("SIGTERM");
  const restarted = cleanup.peer(await a.again([...mirror.flags, "--join", b.meshAddress]));
  const restart = await ended(restarted, started);
  expect(restart).toMatchObject({ state: "done", problem: null });
  expect(restart.steps.map(({ title }) => title)).toEqual(
    ["pi-b", "pi-a"].flatMap((name) => [
      `Move the pods of ${name} to other nodes`,
      `Restart ${name}`,
      `Wait until Kubernetes is ready on ${name}`,
      `Allow pods on ${name} again`,
    ]),
  );
  expect(await levelOf(clientOf(b), pin)).toBe("low");
  await drive(clientOf(b), pin, "high");
  await allSee([restarted, b], ["pi-a", "pi-b"], "alive");
  const isReady = async () => (await get<ClusterView>(restarted, "clusters/home")).state === "ready";
  await waitFor("the cluster is ready", isReady);

  const shutdown = await startPower(restarted, "shutdown");
  const isShown = async () => (await restarted.nodes())[1]?.activity === "shutting down";
  await waitFor("pi-b is shown as shutting down", isShown, { everyMs: 100 });
  expect(await Promise.all([restarted, b].map((peer) => peer.ended()))).toEqual([0, 0]);

  const pluggedIn = cleanup.peer(await restarted.again(mirror.flags));
  expect(await ended(pluggedIn, shutdown)).toMatchObject({ state: "done" });
  expect(await get(pluggedIn, "power")).toMatchObject({ items: [{ state: "on" }, { state: "off" }] });
});
