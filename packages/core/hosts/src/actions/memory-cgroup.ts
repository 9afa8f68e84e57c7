import { MeshError } from "@pi-controller/schema";
import type { HostFacts } from "../host-types.ts";
import { kernelParameters, withKernelParameter } from "../kernel-command-line.ts";
import type { RootAccess } from "../root-access.ts";

/** The locations on Raspberry Pi OS, newest first. */
const COMMAND_LINES = ["/boot/firmware/cmdline.txt", "/boot/cmdline.txt"];
const ENABLE = "cgroup_enable=memory";
const FILE_MODE = 0o755;

/** Whether the running kernel can limit the memory of containers. */
export async function memoryCgroupState(
  access: Pick<RootAccess, "read">,
): Promise<Pick<HostFacts, "memoryCgroup" | "cgroupVersion">> {
  const controllers = await access.read("/sys/fs/cgroup/cgroup.controllers");
  // Lines as `memory 0 105 1`: name, hierarchy, groups, enabled. Kernels without cgroups v1 leave controllers out here.
  const enabled = /^memory\t\d+\t\d+\t(\d)$/m.exec((await access.read("/proc/cgroups")) ?? "")?.[1];
  const cgroupVersion = controllers === undefined ? 1 : 2;
  if (controllers?.split(/\s+/).includes("memory") || (cgroupVersion === 1 && enabled === "1")) {
    return { memoryCgroup: "on", cgroupVersion };
  }
  // A Pi's firmware prepends this to the contents of cmdline.txt.
  const disabled = (await access.read("/proc/cmdline"))?.includes("cgroup_disable=memory");
  return { memoryCgroup: disabled || enabled === "0" ? "off" : "missing", cgroupVersion };
}

/**
 * Adds the parameter that enables the memory cgroup to the kernel's command line, unless it is there already.
 *
 * @throws MeshError FAILED_PRECONDITION when the kernel has no memory cgroup, or the machine has no cmdline.txt
 */
export async function enableMemoryCgroup(access: RootAccess): Promise<{ readonly rebootNeeded: boolean }> {
  const { memoryCgroup } = await memoryCgroupState(access);
  if (memoryCgroup === "on") return { rebootNeeded: false };
  if (memoryCgroup === "missing") {
    throw new MeshError(
      "FAILED_PRECONDITION",
      "This machine's kernel has no memory cgroup; install another kernel",
    );
  }
  for (const path of COMMAND_LINES) {
    const text = (await access.read(path)) ?? "";
    const parameters = kernelParameters(text);
    // The older location may hold only a note that the file has moved.
    if (!parameters.some((it) => it.startsWith("root="))) continue;
    if (!parameters.includes(ENABLE)) await access.write(path, withKernelParameter(text, ENABLE), FILE_MODE);
    return { rebootNeeded: true };
  }
  throw new MeshError(
    "FAILED_PRECONDITION",
    `No cmdline.txt was found on this machine: add ${ENABLE} to the kernel's command line and reboot`,
  );
}
