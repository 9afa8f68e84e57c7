// How long it takes until a revoked node is cut off everywhere: `npm run bench -- revocation`.
//
// Each round starts a mesh of three, and revokes one member through another. The time runs from the admin's request, so it includes
// hashing their password and syncing to disk, until neither remaining member lists the node or has a connection to it.
import { parseArgs } from "node:util";
import { nodeOf, revoke } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { type Cleanup, type PeerProcess, withCleanup } from "../support/peer-process.ts";
import { median } from "../support/statistics.ts";
import { waitFor } from "../support/wait.ts";

const { values: flags } = parseArgs({ options: { rounds: { type: "string", default: "5" } } });

const times: number[] = [];
for (let round = 1; round <= Number(flags.rounds); round++) {
  const tookMs = await withCleanup(timeRevocation);
  console.log(`round ${round}: ${tookMs.toFixed(0)} ms`);
  times.push(tookMs);
}
console.log(`revocation p50_ms=${median(times).toFixed(0)} max_ms=${Math.max(...times).toFixed(0)}`);

async function timeRevocation(cleanup: Cleanup): Promise<number> {
  const [first, second, victim] = await startMesh(cleanup, 3);
  const node = await nodeOf(victim);
  const startedMs = performance.now();
  await revoke(second, node);
  await Promise.all(
    [first, second].map((peer) =>
      waitFor(`${peer.name} has cut it off`, () => hasCutOff(peer, node), { everyMs: 25 }),
    ),
  );
  return performance.now() - startedMs;
}

async function hasCutOff(peer: PeerProcess, node: string): Promise<boolean> {
  const isConnected = (await peer.mesh()).connections.some((connection) => connection.node === node);
  return !isConnected && !(await peer.nodes()).some(({ id }) => id === node);
}
