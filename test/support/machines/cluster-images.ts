import { execFile } from "node:child_process";
import { copyFile, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { repositoryRoot } from "../../../scripts/processes.ts";
import { TEST_IMAGE, testImageArchive } from "../kubernetes-tools.ts";

/** The image that holds a pod's namespaces in K3s. Any image that sleeps for ever will do. */
const PAUSE_IMAGE = "docker.io/rancher/mirrored-pause:3.6";

interface ImageIndex {
  readonly manifests: readonly object[];
}

/**
 * Writes the images archive of a test cluster, which pulls nothing. It holds the test image under its own name, under that of the
 * pause image, and under those that docs/guides/kubernetes.md uses, so that the manual's examples run unchanged.
 *
 * @param directory an empty directory
 * @returns the path of the tar archive in it
 */
export async function writeClusterImages(directory: string): Promise<string> {
  const archive = join(directory, "images.tar");
  const indexFile = join(directory, "index.json");
  const tar = (...args: readonly string[]) =>
    promisify(execFile)("tar", ["--file", archive, ...args, "index.json"], { cwd: directory });

  await copyFile(testImageArchive, archive);
  await tar("--extract");
  const index = JSON.parse(await readFile(indexFile, "utf8")) as ImageIndex;
  const names = new Set([TEST_IMAGE, PAUSE_IMAGE, ...(await imagesOfManual())]);
  const manifests = [...names].map((name) => ({
    ...index.manifests[0],
    annotations: { "io.containerd.image.name": name },
  }));
  await writeFile(indexFile, JSON.stringify({ ...index, manifests }));
  await tar("--delete");
  await tar("--append");
  return archive;
}

async function imagesOfManual(): Promise<readonly string[]> {
  const page = await readFile(join(repositoryRoot, "docs/guides/kubernetes.md"), "utf8");
  return page.match(/(?<=^[ -]+image: )\S+/gm) ?? [];
}
