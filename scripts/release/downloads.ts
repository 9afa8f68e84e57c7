// The parts of a release that nodes do not need: container images, npm packages, the manual and the list of components.
import { copyFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildClient } from "../build-client.ts";
import { buildUi, manualDirectory } from "../build-ui.ts";
import { containerImageName, makeContainerImage } from "../container/container-image.ts";
import { writeDeploymentFiles } from "../container/deployment-files.ts";
import { type Manifest, readManifest } from "../npm-package.ts";
import { buildCliPackage } from "../pack-cli.ts";
import { bundledComponents, type Component, distinctComponents, licenceText } from "../package/components.ts";
import { installFor } from "../package/target-dependencies.ts";
import { repositoryManifest, repositoryRoot } from "../processes.ts";
import { runProgram } from "../programs.ts";
import type { ReleasePackage } from "./release-package.ts";

const LICENCES = "licences.txt";

/** Adds them to a release folder that has these packages of the checkout. */
export async function addDownloads(directory: string, packages: readonly ReleasePackage[]): Promise<void> {
  const components: Component[] = [];
  for (const { name, version, architecture } of packages) {
    console.log(`Building the container image for ${architecture} ...`);
    const to = join(directory, containerImageName(version, architecture));
    components.push(
      ...(await makeContainerImage({ packageFile: join(directory, name), architecture, version, to })),
      ...bundledComponents(architecture, await installFor(architecture)),
    );
  }
  writeDeploymentFiles(directory, repositoryManifest().version);
  writeComponents(directory, distinctComponents(components));
  await addManual(directory);
  console.log("Building pictl and the SDK, which takes a minute or more ...");
  await addNpmPackage(directory, "cli", buildCliPackage);
  // Type checking is the job of `npm run check`.
  await addNpmPackage(directory, "client", (folder, manifest) =>
    buildClient(folder, manifest, ["--noCheck"]),
  );
}

function writeComponents(directory: string, components: readonly Component[]): void {
  const list = components.map(({ name, version, licence }) => ({ name, version, licence }));
  writeFileSync(join(directory, "components.json"), `${JSON.stringify(list, null, 2)}\n`);
  const introduction = [
    "Pi-Controller is under the Apache License 2.0, which follows. After it come the licences of the software that it includes.",
    "The card image also contains Raspberry Pi OS, whose licences are in the image's /usr/share/doc.",
    "Its packages are unchanged. Their sources are in the archives of Debian and Raspberry Pi: `apt-get source NAME` fetches them.",
    "",
    readFileSync(join(repositoryRoot, "LICENSE"), "utf8"),
  ];
  writeFileSync(join(directory, LICENCES), licenceText(introduction.join("\n"), components));
}

async function addManual(directory: string): Promise<void> {
  await buildUi();
  // The compressed copies and the build's stamp are of use only to the peer.
  const filter = (path: string): boolean => !/\.(gz|sources)$/.test(path);
  cpSync(manualDirectory, join(directory, "manual"), { recursive: true, filter });
}

/** @param name of the workspace package's folder in packages/ */
async function addNpmPackage(
  directory: string,
  name: string,
  build: (folder: string, manifest: Manifest) => Promise<void>,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "pi-controller-npm-"));
  try {
    await build(folder, readManifest(join(repositoryRoot, "packages", name, "package.json")));
    copyFileSync(join(repositoryRoot, "LICENSE"), join(folder, "LICENSE"));
    copyFileSync(join(directory, LICENCES), join(folder, "dist", LICENCES));
    const command = ["npm", "pack", folder, "--ignore-scripts", "--pack-destination", directory];
    const { code, stderr } = await runProgram(command, { directory: folder, debianPackage: "npm" });
    if (code !== 0) throw new Error(`npm cannot pack packages/${name}: ${stderr.trim()}`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
