// Grant latency, compared with a lock in a three-member etcd, alternating in one run: `npm run bench -- lease`.
//
// They alternate in blocks, because work that either does after responding (etcd's third member writes to disk; ours
// notifies other peers) would otherwise be charged to the other, which waits for the same disk. For the same reason, the
// first few of each block are not counted.
//
// A grant is what the pin's owner does before it responds: decide, write to disk with a sync, and set up the pin. The same
// through REST, from another process, is printed next to it; most of that is HTTP. etcd's lock is taken through its lock
// service over one persistent connection, and is on two members' disks when granted.
import { parseArgs } from "node:util";
import { simulatedMachine } from "@pi-controller/hardware";
import { reservationRequestSchema } from "@pi-controller/pins/contract";
import { systemClock, systemRandom } from "@pi-controller/runtime";
import { nodeOf } from "../support/acts.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { clientOf, reserveOutput, tokenOf } from "../support/pins.ts";
import { quantile } from "../support/statistics.ts";
import { benchOwner } from "./gpio/bench-owner.ts";
import { EtcdCluster } from "./lease/etcd-lock.ts";

const { values: flags } = parseArgs({ options: { grants: { type: "string", default: "1500" } } });
const WARM_UP = 100;
/**
 * Long enough that leftover work from the previous block does not matter, and short compared with the machine's other
 * activity.
 */
const BLOCK = 20;
const UNCOUNTED = 5;
const PINS = [4, 5, 6, 12, 16, 17, 22, 23];

const cleanup = new Cleanup();
try {
  const etcd = new EtcdCluster();
  cleanup.add(() => etcd.stop());
  await etcd.start();
  const machine = simulatedMachine(
    { clock: systemClock(), random: systemRandom() },
    { board: "pi-4", hostname: "bench" },
  );
  const bench = await benchOwner(await machine.detect(), "simulated");
  cleanup.add(() => bench.stop());
  const [peer] = await enrolMesh(cleanup, 1, { meshName: "bench" });
  if (peer === undefined) throw new Error("One was started");
  const client = clientOf(peer);
  const node = await nodeOf(peer);

  const times = { lock: [] as number[], grant: [] as number[], rest: [] as number[] };
  for (let counted = -WARM_UP; counted < Number(flags.grants); counted += BLOCK) {
    const grants = await timeBlock(timeGrant);
    const locks = await timeBlock((resource) => etcd.lock(resource));
    // Stays within the per-user rate limit.
    const rest = await timeRest("GPIO18");
    if (counted < 0) continue;
    times.grant.push(...grants);
    times.lock.push(...locks);
    times.rest.push(rest);
  }
  for (const [name, all] of Object.entries(times)) {
    console.log(
      `${name}: p50 ${quantile(all, 0.5).toFixed(3)} ms, p99 ${quantile(all, 0.99).toFixed(3)} ms of ${all.length}`,
    );
  }
  const ratio = (share: number) => (quantile(times.grant, share) / quantile(times.lock, share)).toFixed(3);
  console.log(`lease p50_ratio=${ratio(0.5)} p99_ratio=${ratio(0.99)}`);

  async function timeBlock(time: (resource: string) => Promise<number>): Promise<readonly number[]> {
    const block: number[] = [];
    for (let index = -UNCOUNTED; index < BLOCK; index++) {
      const tookMs = await time(`GPIO${PINS[(index + UNCOUNTED) % PINS.length]}`);
      if (index >= 0) block.push(tookMs);
    }
    return block;
  }

  async function timeGrant(resource: string): Promise<number> {
    const { node: _, ...request } = reservationRequestSchema.parse({
      node,
      resource,
      mode: { kind: "output" },
    });
    const startedMs = performance.now();
    const { record } = await bench.owner.reserve(request, bench.context);
    const tookMs = performance.now() - startedMs;
    await bench.owner.release(record.id, { token: record.token ?? undefined, force: false }, bench.context);
    return tookMs;
  }

  async function timeRest(resource: string): Promise<number> {
    const startedMs = performance.now();
    const held = await reserveOutput(client, node, resource);
    const tookMs = performance.now() - startedMs;
    await client.gpio.release(held.id, { token: tokenOf(held) });
    return tookMs;
  }
} finally {
  await cleanup.run();
}
process.exit(0);
