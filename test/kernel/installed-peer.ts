// Runs in the guest: an installed peer generates software PWM on a pin of the kernel's GPIO interface. usage:
// installed-peer.ts LAUNCHER DATA_DIRECTORY ACCESS, where ACCESS is the mesh's credentials as JSON
import { cpSync } from "node:fs";
import { join } from "node:path";
import { createClient } from "@pi-controller/client";
import type { MeshAccess } from "../../scripts/mesh-setup.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";
import { HEADER_LABELS, SimulatedChip } from "./support/simulated-chip.ts";

const LINE = 17;
/** The guest has one processor, and a slow one. */
const WITHIN_MS = 60_000;

const [launcher = "", prepared = "", access = ""] = process.argv.slice(2);
const cleanup = new Cleanup();
try {
  const dataDirectory = join(cleanup.temporaryDirectory(), "data");
  cpSync(prepared, dataDirectory, { recursive: true });
  const peer = cleanup.peer(
    await PeerProcess.start({
      name: "pi-a",
      dataDirectory,
      program: [launcher],
      flags: ["--no-mdns", "--board", "auto", "--gpio-driver", "gpiod", "--gpio-chip", HEADER_LABELS.pi4],
    }),
  );
  const { apiToken } = JSON.parse(access) as MeshAccess;
  const client = createClient({
    baseUrl: peer.url,
    credentials: { bearer: apiToken },
    timeoutMs: WITHIN_MS,
  });
  const [node] = (await client.nodes.list()).items;
  await client.gpio.reserve({
    node: node?.id ?? "",
    resource: `GPIO${LINE}`,
    mode: { kind: "pwm", method: "software", frequencyHz: 50, dutyCycle: 0.5 },
  });
  const chip = SimulatedChip.withLabel(HEADER_LABELS.pi4);
  for (const level of [1, 0, 1, 0]) {
    const isThere = () => chip.readValue(LINE) === level;
    await waitFor(`GPIO${LINE} is ${level}`, isThere, { everyMs: 1 });
  }
} finally {
  await cleanup.run();
}
