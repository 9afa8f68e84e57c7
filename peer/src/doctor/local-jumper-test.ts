import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { openPinHardware } from "@pi-controller/hardware";
import { type Check, testPins } from "@pi-controller/machine/contract";
import type { Jumper } from "@pi-controller/machine/contract/doctor-report";
import { jumperTest } from "@pi-controller/machine/doctor";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import type { Board, NodeId } from "@pi-controller/schema";
import type { Config } from "../config/config.ts";
import { askLocalPeer } from "./ask-local-peer.ts";
import { directPins } from "./direct-pins.ts";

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
  const answer = await askLocalPeer({
    path: `/api/v2/nodes/${node}/pin-test`,
    body: jumper,
    unreachable: (reason) =>
      `The running peer owns the pins, but is unreachable (${reason}). Use sudo, or: pictl doctor NODE --jumper PIN,PIN`,
  });
  return testPins.output.parse(answer).checks;
}
