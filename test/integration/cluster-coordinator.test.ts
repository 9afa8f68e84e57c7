import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterChange } from "@pi-controller/clusters";
import type { OperationView } from "@pi-controller/operations";
import { afterEach, expect, it } from "vitest";
import { startK3sMirror } from "../k3s/mirror.ts";
import { prepareForStandIn } from "../k3s/simulated-machine.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

type Step = OperationView["steps"][number];
const SERVERS = ["pi-a", "pi-b", "pi-c"];
const isUnderWay = (steps: readonly Step[], ids: RegExp) =>
  steps.some(({ id, state }) => ids.test(id) && state === "running");

/** What a creation goes through, by what its record says, and what then becomes of its coordinator. */
const PHASES: readonly {
  readonly phase: string;
  readonly has: (steps: readonly Step[]) => boolean;
  readonly fate: "is killed" | "is cut off";
}[] = [
  { phase: "preflight", has: (steps) => isUnderWay(steps, /^prepare\./), fate: "is killed" },
  { phase: "files", has: (steps) => isUnderWay(steps, /^fetch\./), fate: "is killed" },
  { phase: "first server", has: (steps) => isUnderWay(steps, /^start\./), fate: "is killed" },
  { phase: "further servers", has: (steps) => isUnderWay(steps, /^join\.pi-[bc]/), fate: "is cut off" },
  { phase: "agents", has: (steps) => isUnderWay(steps, /^join\.pi-d/), fate: "is killed" },
  { phase: "finishing", has: (steps) => steps.every(({ state }) => state === "done"), fate: "is killed" },
];

/**
 * Steps that a node has done twice, by what its processes have logged, the first one first. One that was interrupted by the
 * death of its process runs again.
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

it("is made whole though its coordinator is killed, or cut off, in each phase", async () => {
  const mirror = await startK3sMirror(cleanup.temporaryDirectory(), ["v1.37.2+k3s1"]);
  cleanup.add(() => mirror.stop());
  const peers = await enrolMesh(cleanup, 4, { meshName: "pis", flags: mirror.flags });
  const lives = new Map(peers.map((peer) => [peer.name, [peer]]));
  const now = (name: string) => lives.get(name)?.at(-1) as PeerProcess;
  for (const { dataDirectory } of peers) {
    prepareForStandIn(dataDirectory, { K3S_STAND_IN_READY_MS: "1000" });
    // Has the preflight restart the machine.
    writeFileSync(join(dataDirectory, "host-faults"), "memory cgroup off");
  }
  const known = await now("pi-a").nodes();
  const nameOf = (id: string | null) => known.find((node) => node.id === id)?.name;
  const nodes = known.map(({ id, name }) => ({
    node: id,
    role: SERVERS.includes(name) ? "server" : "agent",
  }));
  const release = mirror.hold();
  const created = await now("pi-a").send("POST", "/api/v1/clusters", { id: "home", nodes });
  expect(created).toMatchObject({ status: 202, body: { canStart: true } });
  const { id } = (created.body as ClusterChange).operation;
  const away = new Set<string>();
  /** The operation as somebody sees it who is there. */
  const view = async () => {
    const [name = ""] = [...lives.keys()].filter((it) => !away.has(it));
    return (await now(name).request(`/api/v1/operations/${id}`)).body as OperationView;
  };
  const returns: Promise<void>[] = [];
  const bringBack = async (name: string) => {
    lives.get(name)?.push(cleanup.peer(await now(name).again(mirror.flags)));
    away.delete(name);
  };

  for (const { phase, has, fate } of PHASES) {
    const leader = await waitFor(
      `it comes to its ${phase}`,
      async () => {
        const { coordinator, state, steps } = await view();
        const name = nameOf(coordinator);
        // The coordinator that was killed stands there until another one has taken over.
        const isKnown = state !== "running" || (name !== undefined && !away.has(name));
        return isKnown && has(steps) && (name ?? "nobody");
      },
      { withinMs: 60_000, everyMs: 10 },
    );
    if (leader === "nobody") break;
    away.add(leader);
    if (fate === "is killed") await now(leader).kill("SIGKILL");
    else now(leader).signal("SIGSTOP");
    if (phase === "files") release();
    await waitFor(
      "another one leads",
      async () => {
        const { coordinator, state } = await view();
        return state !== "running" || (coordinator !== null && nameOf(coordinator) !== leader);
      },
      { withinMs: 60_000, everyMs: 50 },
    );
    if (fate === "is killed") returns.push(bringBack(leader));
    else {
      now(leader).signal("SIGCONT");
      away.delete(leader);
    }
  }
  await Promise.all(returns);
  await waitFor("it ends", async () => (await view()).state !== "running", { withinMs: 60_000 });
  expect(await view()).toMatchObject({ state: "done", problem: null });
  // The node that is asked may have come back just now, and hear from the servers in a moment.
  await waitFor(
    "the cluster is whole",
    async () => {
      const { body } = await now("pi-a").request("/api/v1/clusters/home");
      expect(body, JSON.stringify(body)).toMatchObject({ state: "ready", summary: "All 4 nodes are ready" });
      return true;
    },
    { withinMs: 60_000 },
  );
  expect([...lives.values()].flatMap(repeated)).toEqual([]);
  const begun = [...lives.values()].flat().map(({ log }) => log.split(': running"').length - 1);
  expect(begun.reduce((sum, count) => sum + count)).toBeGreaterThanOrEqual(13);
}, 240_000);
