// What reading one pin costs through each edge: `npm run bench -- edges`. The method is in docs/internals/figures.md.
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { GpioView } from "@pi-controller/hardware/schemas";
import { nodeOf } from "../support/acts.ts";
import { enrolMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { startBridge } from "../support/pigpio-bridge.ts";
import { median, quantile } from "../support/statistics.ts";
import { bridgeReader, grpcReader, mcpReader, type PinReader, restReader } from "./edges/readers.ts";

const { values: flags } = parseArgs({ options: { rounds: { type: "string", default: "30" } } });
const ROUNDS = Number(flags.rounds);
if (!Number.isInteger(ROUNDS) || ROUNDS < 1) throw new Error("--rounds: must be a positive whole number");

const WARM_UP_ROUNDS = 15;
const ROUND_MS = 1_000;
/** Reads per round. They stay within the default limits: 100 requests a second for a user, and 10 for an MCP client. */
const READS = { rest: 40, grpc: 40, mcp: 9 } as const;
const BRIDGE_WARM_UP_MS = 3_000;
const BRIDGE_MS = 10_000;
/** The bridge answers a polled input from samples, and asks the node for each read of an output. */
const BRIDGE_PINS = { input: 22, output: 23 };

type Edge = keyof typeof READS;

/** Reserves an input that reads high. @returns the reservation's id */
async function reserveInput(peer: PeerProcess): Promise<string> {
  const mode = { kind: "input", pull: "up" };
  const request = { node: await nodeOf(peer), resource: "GPIO17", mode, ttlMs: null };
  const { body, status } = await peer.send("POST", "/api/v2/pins", request);
  if (status !== 201) throw new Error(`Cannot reserve the pin: ${JSON.stringify(body)}`);
  return (body as GpioView).id;
}

/** @returns the time of every read after the warm-up, in µs */
async function measureEdges(readers: Readonly<Record<Edge, PinReader>>): Promise<Record<Edge, number[]>> {
  const times: Record<Edge, number[]> = { rest: [], grpc: [], mcp: [] };
  for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
    const paced = sleep(ROUND_MS);
    // Whichever goes first wakes an idle processor.
    const order: readonly Edge[] = round % 2 === 0 ? ["rest", "grpc", "mcp"] : ["grpc", "rest", "mcp"];
    for (const edge of order) {
      for (let count = 0; count < READS[edge]; count++) {
        const startedMs = performance.now();
        const response = await readers[edge].read();
        if (round >= 0) times[edge].push((performance.now() - startedMs) * 1_000);
        if (!readers[edge].isValid(response)) throw new Error(`${edge} answered: ${response.toString()}`);
      }
    }
    await paced;
  }
  return times;
}

/** Reads one after another, as a pigpio program does. */
async function readsPerSecond(reader: PinReader, forMs: number): Promise<number> {
  const startedMs = performance.now();
  let count = 0;
  for (; performance.now() - startedMs < forMs; count++) {
    const response = await reader.read();
    if (!reader.isValid(response)) throw new Error(`The bridge answered: ${response.toString("hex")}`);
  }
  return (count * 1_000) / (performance.now() - startedMs);
}

/** Sets a pin high, as an input or an output. @returns its reads a second, after a warm-up */
async function measureBridge(port: number, kind: keyof typeof BRIDGE_PINS): Promise<number> {
  const reader = await bridgeReader(port, BRIDGE_PINS[kind], kind);
  await readsPerSecond(reader, BRIDGE_WARM_UP_MS);
  return readsPerSecond(reader, BRIDGE_MS);
}

const cleanup = new Cleanup();
try {
  const [peer, other] = await enrolMesh(cleanup, 2, { meshName: "bench" });
  if (peer === undefined || other === undefined) throw new Error("Two peers were started");
  const target = {
    url: peer.url.replace("http:", "https:"),
    ca: await (await fetch(`${peer.url}/root.pem`)).text(),
    token: peer.access.apiToken,
    reservation: await reserveInput(peer),
  };
  const times = await measureEdges({
    rest: restReader(target),
    grpc: grpcReader(target),
    mcp: mcpReader(target),
  });
  for (const [edge, all] of Object.entries(times)) {
    console.log(
      `${edge}: p50 ${median(all).toFixed(0)} us, p99 ${quantile(all, 0.99).toFixed(0)} us, ${all.length} reads`,
    );
  }

  const { port } = await startBridge(cleanup, peer, [
    other.name,
    "--pins",
    Object.values(BRIDGE_PINS).join(),
  ]);
  const polled = await measureBridge(port, "input");
  const roundTrips = await measureBridge(port, "output");

  const [rest, grpc, mcp] = [median(times.rest), median(times.grpc), median(times.mcp)];
  console.log(
    `edges rest_us=${rest.toFixed(0)} grpc_us=${grpc.toFixed(0)} mcp_us=${mcp.toFixed(0)} ` +
      `grpc_ratio=${(grpc / rest).toFixed(2)} bridge_per_s=${polled.toFixed(0)} ` +
      `bridge_round_trips_per_s=${roundTrips.toFixed(0)}`,
  );
} finally {
  await cleanup.run();
}
process.exit(0);
