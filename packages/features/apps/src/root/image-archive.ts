import { basename, dirname } from "node:path";
import { type RootAccess, runChecked } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { docker } from "./docker.ts";

interface Descriptor {
  readonly digest: string;
  readonly platform?: { readonly architecture: string };
}

interface Index {
  readonly manifests: readonly Descriptor[];
}

/**
 * Appends Docker's own `manifest.json` to an OCI archive that has one index, because `docker load` needs it unless Docker
 * uses containerd's image store.
 *
 * @throws MeshError FAILED_PRECONDITION if the archive has no image for this node
 */
export async function addDockerManifest(access: RootAccess, archive: string): Promise<void> {
  const read = async <Content>(path: string): Promise<Content> =>
    JSON.parse(
      await runChecked(access, "tar", ["--extract", "--to-stdout", `--file=${archive}`, "--", path]),
    ) as Content;
  const architecture = (await docker(access, ["version", "--format={{.Server.Arch}}"])).trim();
  const [index] = (await read<Index>("index.json")).manifests;
  const images = index === undefined ? [] : (await read<Index>(pathOf(index))).manifests;
  const image = images.find(({ platform }) => platform?.architecture === architecture);
  if (image === undefined)
    throw new MeshError("FAILED_PRECONDITION", `The image is not built for ${architecture}`);
  const { config, layers } = await read<{ config: Descriptor; layers: Descriptor[] }>(pathOf(image));
  const manifest = `${dirname(archive)}/manifest.json`;
  await access.write(
    manifest,
    JSON.stringify([{ Config: pathOf(config), Layers: layers.map(pathOf) }]),
    0o600,
  );
  await runChecked(access, "tar", [
    "--append",
    `--file=${archive}`,
    `--directory=${dirname(manifest)}`,
    basename(manifest),
  ]);
  await access.remove(manifest);
}

function pathOf({ digest }: Descriptor): string {
  return `blobs/${digest.replace(":", "/")}`;
}
