import { join } from "node:path";
import { makeContainerImage } from "../../scripts/container/container-image.ts";
import type { Architecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import type { Cleanup } from "./peer-process.ts";

/** The tag of {@link containerImage}. */
export const CONTAINER_VERSION = "1.2.3";

/** What containerd calls the image of {@link containerImage}. */
export const CONTAINER_IMAGE = `docker.io/library/pi-controller:${CONTAINER_VERSION}`;

/** @returns the archive that `npm run container` makes */
export async function containerImage(cleanup: Cleanup, architecture: Architecture): Promise<string> {
  const [packageFile = ""] = await makePackages([architecture]);
  const to = join(cleanup.temporaryDirectory("pi-controller-container-"), "image.tar");
  await makeContainerImage({ packageFile, architecture, version: CONTAINER_VERSION, to });
  return to;
}
