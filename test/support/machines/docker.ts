import { realpath } from "node:fs/promises";
import { join } from "node:path";
import { newestProgramsDirectory } from "../newest-programs.ts";
import type { Machine } from "./machine.ts";

/** The `packages` of machines that run Compose apps. */
export const DOCKER_PACKAGES = [
  "attr",
  "busybox-static",
  "caddy",
  "docker-cli",
  "docker-compose",
  "docker-registry",
  "docker.io",
  "restic",
];

/**
 * Creates an image with BusyBox on a machine, because machines reach no registry.
 *
 * @param changes Dockerfile instructions, such as `VOLUME /data`
 */
export async function importBusybox(
  machine: Machine,
  name: string,
  changes: readonly string[] = [],
): Promise<void> {
  const script = `cd "$(mktemp -d)" && mkdir bin && cp /bin/busybox bin && chroot . /bin/busybox --install -s /bin
    tar -c . | docker import "$@"`;
  await machine.run(["sh", "-ec", script, "sh", ...changes.map((change) => `--change=${change}`), "-", name]);
}

/** Replaces Debian's Compose, Caddy and restic on a machine. */
export async function installNewestPrograms(machine: Machine): Promise<void> {
  const folders = {
    "docker-compose": "/usr/local/lib/docker/cli-plugins",
    caddy: "/usr/bin",
    restic: "/usr/bin",
  };
  for (const [name, folder] of Object.entries(folders))
    await machine.copy(await realpath(join(newestProgramsDirectory, name)), `${folder}/${name}`);
}
