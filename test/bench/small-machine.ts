// Whether a peer with 200 MB and a quarter of a core keeps up in a mesh of 20: `npm run bench -- small-machine`, as root.
// It joins, drives pins, and makes a backup during a login. It should be neither declared dead nor killed meanwhile.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { MeshEvent } from "@pi-controller/schema";
import { becomesMember, createJoinToken } from "../../scripts/mesh-setup.ts";
import { allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf, drive, levelOf, reserveOutput } from "../support/pins.ts";
import { backUpDuringLogin, type LaunchOptions, launchPeer, smallCgroup } from "../support/small-machine.ts";
import { waitFor } from "../support/wait.ts";

/** More at once would starve the peers that are already running. */
const STARTED_AT_ONCE = 3;
const SLOWLY = { everyMs: 1_000 };

const { values: flags } = parseArgs({ options: { peers: { type: "string", default: "20" } } });
const cleanup = new Cleanup();
try {
  const cgroup = smallCgroup(cleanup, 0.25);
  const founder = await launchPeer(cleanup, { name: "pi-1" });
  await founder.claim("small");
  const joinToken = await createJoinToken((path, init) => founder.request(path, init), founder.access);
  const others = [founder];
  const waiting = Array.from({ length: Number(flags.peers) - 2 }, (_, index) => `pi-${index + 2}`);
  while (waiting.length > 0) {
    const names = waiting.splice(0, STARTED_AT_ONCE);
    others.push(...(await Promise.all(names.map((name) => addPeer(founder, joinToken, { name })))));
  }

  const startedMs = performance.now();
  const small = await addPeer(founder, joinToken, { name: "small", wrapper: cgroup.wrapper });
  await untilSettled(small, others);
  const joinedMs = performance.now();
  const { node } = await small.mesh();
  await drivePin(small, node, "GPIO17");
  await drivePin(founder, node, "GPIO27");
  const drivenMs = performance.now();
  await backUpDuringLogin(small);
  const backedUpMs = performance.now();

  let falseDeaths = 0;
  for (const peer of others) {
    const { body } = await peer.request(`/api/v2/events?type=cluster.node.failed&node=${node}`);
    falseDeaths += (body as { items: MeshEvent[] }).items.length;
  }
  const figures = [
    `join_s=${((joinedMs - startedMs) / 1_000).toFixed(1)}`,
    `pins_ms=${Math.round(drivenMs - joinedMs)}`,
    `backup_s=${((backedUpMs - drivenMs) / 1_000).toFixed(1)}`,
    `throttled_periods=${cgroup.throttledPeriods()} false=${falseDeaths} oom_kills=${cgroup.oomKills()}`,
  ];
  console.log(`small-machine ${figures.join(" ")}`);
} finally {
  await cleanup.run();
}

async function addPeer(
  founder: PeerProcess,
  joinToken: string,
  options: LaunchOptions,
): Promise<PeerProcess> {
  const tokenFile = join(cleanup.temporaryDirectory(), "join-token");
  writeFileSync(tokenFile, joinToken, { mode: 0o600 });
  const peer = await launchPeer(cleanup, {
    ...options,
    flags: ["--join-token-file", tokenFile],
    access: founder.access,
  });
  // Without multicast, nothing else would repeat a look-up that has timed out.
  const isFound = async () =>
    (await founder.send("POST", "/api/v2/pending-nodes", { address: peer.meshAddress })).status < 300 ||
    (await peer.session()).state === "member";
  await waitFor(`${peer.name} is found`, isFound, SLOWLY);
  await becomesMember((path, init) => peer.request(path, init));
  return peer;
}

async function untilSettled(small: PeerProcess, others: readonly PeerProcess[]): Promise<void> {
  const knowsAll = async () => {
    const nodes = await small.nodes();
    const known = nodes.filter(
      ({ membership, metrics }) => membership.state === "alive" && metrics.lastValue !== null,
    );
    return known.length > others.length && (await small.mesh()).connections.length >= others.length;
  };
  await waitFor("the small peer has connections to all, and their metrics", knowsAll, SLOWLY);
  await allSee(others, [small.name], "alive");
}

async function drivePin(through: PeerProcess, node: string, pin: string): Promise<void> {
  const client = clientOf(through);
  const held = await reserveOutput(client, node, pin, { ttlMs: null });
  for (const level of ["high", "low", "high"] as const) {
    await drive(client, held, level);
    if ((await levelOf(client, held)) !== level) throw new Error(`${pin} is not ${level}`);
  }
}
