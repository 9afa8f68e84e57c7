import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * Sets what a peer's simulated sensors report from their next reading on, replacing earlier lines.
 *
 * @param lines such as `bme280 temperature=30` or `28-0316a279b1ff unplugged`; see docs/reference/sensors.md
 */
export function setSensors(peer: { readonly dataDirectory: string }, ...lines: readonly string[]): void {
  const path = join(peer.dataDirectory, "simulated-sensors");
  // A reading must never see a half-written file.
  writeFileSync(`${path}.new`, lines.map((line) => `${line}\n`).join(""));
  renameSync(`${path}.new`, path);
}
