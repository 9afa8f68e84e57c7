import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { openPinHardware } from "@pi-controller/hardware";
import { type Check, type Jumper, testPins } from "@pi-controller/machine/contract";
import { jumperTest } from "@pi-controller/machine/doctor";
import { errorMessage, silentLogger, systemClock } from "@pi-controller/runtime";
import { type Board, MeshError, type NodeId, problemSchema } from "@pi-controller/schema";
import type { Config } from "../config/config.ts";
import { RUNTIME_DIRECTORY } from "../status/setup-files.ts";
import { directPins } from "./direct-pins.ts";

const ANSWER_WITHIN_MS = 20_000;

/** Drives the pins from this process, for a machine whose peer is stopped or not set up yet. @throws MeshError */
export async function testDirectly(config: Config, board: Board, jumper: Jumper): Promise<readonly Check[]> {
  const hardware = openPinHardware({ clock: systemClock(), logger: silentLogger }, board, {
    driver: config.gpioDriver,
    chip: config.gpioChip,
    pigpiodAddress: config.pigpiod,
    simulationFile: join(config.dataDir, "simulated-pins"),
  });
  // A Pi's kernel keeps a pin driven after its process has ended, so Ctrl-C must not skip the release.
  const interrupted = new AbortController();
  const interrupt = () => interrupted.abort();
  process.once("SIGINT", interrupt);
  try {
    await hardware.start(interrupted.signal);
    const sleep = (durationMs: number) => setTimeout(durationMs, undefined, { signal: interrupted.signal });
    return await jumperTest(directPins(hardware, sleep), jumper);
  } finally {
    await hardware.stop();
    process.off("SIGINT", interrupt);
  }
}

/** Runs the test through the running peer, which knows which pins are reserved. @throws MeshError */
export async function testThroughPeer(node: NodeId, jumper: Jumper): Promise<readonly Check[]> {
  const sent = request({
    socketPath: process.env["PICTL_SOCKET"] ?? join(RUNTIME_DIRECTORY, "pictl.sock"),
    method: "POST",
    path: `/api/v1/nodes/${node}/pin-test`,
    headers: { "content-type": "application/json" },
    signal: AbortSignal.timeout(ANSWER_WITHIN_MS),
  }).end(JSON.stringify(jumper));
  const [response] = (await once(sent, "response").catch((error: unknown) => {
    throw new MeshError(
      "UNAVAILABLE",
      `The running peer owns the pins, but is unreachable (${errorMessage(error)}). Use sudo, or: pictl doctor NODE --jumper PIN,PIN`,
    );
  })) as [IncomingMessage];
  const answer = await json(response);
  if (response.statusCode === 200) return testPins.output.parse(answer).checks;
  const { code, detail } = problemSchema.parse(answer);
  throw new MeshError(code, detail);
}
