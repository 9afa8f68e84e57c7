import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { CONTAINERD_SOCKET } from "../agent/containerd.ts";
import type { Machine } from "../machine.ts";

/** The clients that K3s contains, and that it also runs when it is called through a link of their name. */
export const BUNDLED_PROGRAMS = ["kubectl", "ctr"] as const;

/**
 * Runs `k3s kubectl` or `k3s ctr`, with K3s' defaults.
 *
 * @returns the program's exit code
 */
export function runBundled(
  name: (typeof BUNDLED_PROGRAMS)[number],
  args: readonly string[],
  machine: Machine,
): number {
  const kubeconfig = machine.path("/etc/rancher/k3s/k3s.yaml");
  const defaults = {
    ...(existsSync(kubeconfig) ? { KUBECONFIG: kubeconfig } : {}),
    CONTAINERD_ADDRESS: machine.path(CONTAINERD_SOCKET),
    CONTAINERD_NAMESPACE: "k8s.io",
  };
  const env = { ...defaults, ...process.env };
  return spawnSync(machine.program(name), args, { stdio: "inherit", env }).status ?? 1;
}
