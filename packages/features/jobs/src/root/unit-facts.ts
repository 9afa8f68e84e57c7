import { findHeaderChip } from "@pi-controller/hardware/gpio-chips";
import { opensGpioChip } from "@pi-controller/hardware/schemas";
import type { RootAccess } from "@pi-controller/hosts";
import type { RunSpec } from "../runner/run-spec.ts";
import { hasPodman } from "./capabilities.ts";
import { inspectDeviceFiles } from "./device-files.ts";
import { userOfDirectory } from "./directories.ts";
import { CONTAINER_INIT } from "./podman.ts";
import type { UnitFacts } from "./unit.ts";
import { newJobUserId } from "./users.ts";

/** Looks up what the plan of a run's unit depends on. @throws MeshError as `inspectDeviceFile` and `findAppShell` */
export async function gatherFacts(access: RootAccess, spec: RunSpec): Promise<UnitFacts> {
  const { deviceFiles = [], directory, program } = spec;
  const headerChip = opensGpioChip(deviceFiles) ? await findHeaderChip() : undefined;
  return {
    userId: directory === undefined ? newJobUserId() : await userOfDirectory(access, directory),
    availableBytes: await availableMemoryBytes(access),
    hasPodman: await hasPodman(access),
    passwd: (await access.read("/etc/passwd")) ?? "",
    group: (await access.read("/etc/group")) ?? "",
    hasContainerInit: await access.exists(CONTAINER_INIT),
    deviceFiles: await inspectDeviceFiles(access, deviceFiles, headerChip),
    appShell:
      program.kind === "app-shell"
        ? await (await import("./app-shell.ts")).findAppShell(access, program)
        : undefined,
  };
}

async function availableMemoryBytes(access: RootAccess): Promise<number> {
  const [, kibibytes = "Infinity"] =
    /^MemAvailable:\s+(\d+) kB/m.exec((await access.read("/proc/meminfo")) ?? "") ?? [];
  return Number(kibibytes) * 1_024;
}
