// A step of ./install: `build.ts FILE` builds this machine's package as FILE, unless that has the current sources.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { buildPeer } from "../build.ts";
import { buildUi } from "../build-ui.ts";
import { ownArchitecture } from "../package/architecture.ts";
import { packFor } from "../package/debian-package.ts";
import { addPigpioAddon } from "../package/pigpio-addon.ts";
import { installFor } from "../package/target-dependencies.ts";
import { packageFingerprint } from "../package.ts";
import { repositoryManifest } from "../processes.ts";

/**
 * The release's version and the time of the build, such as `0.5.0+20300131180000`. Many commits share a release's
 * version, but apt and the other nodes only upgrade to a higher one.
 */
function buildVersion(): string {
  const time = new Date().toISOString().slice(0, 19).replaceAll(/\D/g, "");
  return `${repositoryManifest().version}+${time}`;
}

async function build(file: string): Promise<void> {
  const stamp = `${file}.sources`;
  const sources = await packageFingerprint();
  if ([file, stamp].every(existsSync) && readFileSync(stamp, "utf8") === sources) return;
  rmSync(stamp, { force: true });
  console.log("Compiling the I2C, SPI and pigpio addons");
  const dependencies = await installFor(ownArchitecture());
  // The peer can do without it, and apt's sources may be out of reach.
  await addPigpioAddon(ownArchitecture(), dependencies).catch((error: unknown) =>
    console.error(`The package will have no PWM by DMA. ${String(error)}`),
  );
  console.log("Building the web UI and the manual");
  await buildUi();
  console.log("Bundling the peer");
  await buildPeer();
  console.log("Packing");
  await packFor(ownArchitecture(), dependencies, { file, version: buildVersion() });
  writeFileSync(stamp, sources);
}

await build(process.argv[2] ?? "").catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
});
