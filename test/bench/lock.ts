// How long a client waits for a free lock, with three voters and with a three-member etcd: `npm run bench -- lock`.
//
// Both run as three processes on loopback, and both are asked from this process over one open connection: ours through
// REST, etcd through its gRPC lock service with a lease that it already has. etcd syncs each grant to two disks before it
// answers; our voters do not. The two take turns by the block, so that neither is charged for the other's trailing work.

import { Agent, type IncomingMessage, request } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { meshMethods } from "@pi-controller/client/procedures";
import type { Grant } from "@pi-controller/locks/contract";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { quantile } from "../support/statistics.ts";
import { waitFor } from "../support/wait.ts";
import { EtcdCluster } from "./lease/etcd-lock.ts";

const { values: flags } = parseArgs({ options: { grants: { type: "string", default: "1000" } } });
const VOTERS = 3;
const WARM_UP = 300;
const BLOCK = 45;
const UNCOUNTED = 5;
/** A block makes 100 requests, which is all that one user may make in a second. */
const BLOCK_MS = 1_000;

const cleanup = new Cleanup();
const agent = new Agent({ keepAlive: true, maxSockets: 1 });
try {
  const etcd = new EtcdCluster();
  cleanup.add(() => etcd.stop());
  await etcd.start();
  const peer = await startVoters();

  const times = { ours: [] as number[], etcd: [] as number[] };
  for (let counted = -WARM_UP; counted < Number(flags.grants); counted += BLOCK) {
    const pause = sleep(BLOCK_MS);
    const ours = await timeBlock((name) => timeLock(peer, name));
    const theirs = await timeBlock((name) => etcd.lock(name));
    await pause;
    if (counted < 0) continue;
    times.ours.push(...ours);
    times.etcd.push(...theirs);
  }
  for (const [name, all] of Object.entries(times)) {
    console.log(
      `${name}: p50 ${quantile(all, 0.5).toFixed(3)} ms, p99 ${quantile(all, 0.99).toFixed(3)} ms of ${all.length}`,
    );
  }
  const ratio = (share: number) => (quantile(times.ours, share) / quantile(times.etcd, share)).toFixed(3);
  console.log(`lock p50_ratio=${ratio(0.5)} p99_ratio=${ratio(0.99)}`);
} finally {
  await cleanup.run();
}
process.exit(0);

/** @returns one of three peers, once all of them vote */
async function startVoters(): Promise<PeerProcess> {
  const [peer] = await enrolMesh(cleanup, VOTERS, { meshName: "bench" });
  if (peer === undefined) throw new Error("No peer was started");
  const allVote = async () => {
    await timeLock(peer, "first-use");
    const { items } = await meshMethods(clientOf(peer)).locks.voters();
    return items.filter(({ state }) => state === "ready").length === VOTERS;
  };
  await waitFor("all peers vote", allVote, { withinMs: 60_000, everyMs: 200 });
  return peer;
}

async function timeBlock(time: (name: string) => Promise<number>): Promise<readonly number[]> {
  const block: number[] = [];
  for (let index = 0; index < UNCOUNTED + BLOCK; index++) block.push(await time(`bench-${index % 8}`));
  return block.slice(UNCOUNTED);
}

/** Acquires and releases a lock. @returns how long acquiring took, in ms */
async function timeLock(peer: PeerProcess, name: string): Promise<number> {
  const startedMs = performance.now();
  const { lease } = (await json(await post(peer, `${name}/acquire`, {}))) as Grant;
  const tookMs = performance.now() - startedMs;
  (await post(peer, `${name}/release`, { lease })).resume();
  return tookMs;
}

/** Uses `node:http`, as etcd's client uses `node:http2`; `fetch` would add its own overhead to one side. */
function post({ access, url }: PeerProcess, path: string, body: object): Promise<IncomingMessage> {
  const headers = { authorization: `Bearer ${access.apiToken}`, "content-type": "application/json" };
  return new Promise((resolve, reject) => {
    request(`${url}/api/v2/locks/${path}`, { method: "POST", agent, headers }, (response) => {
      if ((response.statusCode ?? 0) < 300) return resolve(response);
      response.resume();
      reject(new Error(`${path} was answered with ${response.statusCode}`));
    })
      .on("error", reject)
      .end(JSON.stringify(body));
  });
}
