// The parts of a release beside the Debian packages: container images, npm packages, the manual and the list of components.
import { copyFileSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildClients, clientsDirectory } from "../build-clients.ts";
import { buildUi, manualDirectory } from "../build-ui.ts";
import { containerImageName, makeContainerImage } from "../container/container-image.ts";
import { writeDeploymentFiles } from "../container/deployment-files.ts";
import { bundledComponents, type Component, distinctComponents, licenceText } from "../package/components.ts";
import { installFor } from "../package/target-dependencies.ts";
import { repositoryManifest, repositoryRoot } from "../processes.ts";
import type { ReleasePackage } from "./release-package.ts";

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
  await addClients(directory);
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
  writeFileSync(join(directory, "licences.txt"), licenceText(introduction.join("\n"), components));
}

async function addManual(directory: string): Promise<void> {
  await buildUi();
  // The compressed copies and the build's stamp are of use only to the peer.
  const filter = (path: string): boolean => !/\.(gz|sources)$/.test(path);
  cpSync(manualDirectory, join(directory, "manual"), { recursive: true, filter });
}

/** The files that nodes hand out, under the names that `npm pack` would give them. */
async function addClients(directory: string): Promise<void> {
  await buildClients();
  const { version } = repositoryManifest();
  for (const [built, name] of Object.entries({ "pictl.tgz": "cli", "sdk.tgz": "client" })) {
    copyFileSync(join(clientsDirectory, built), join(directory, `pi-controller-${name}-${version}.tgz`));
  }
}
