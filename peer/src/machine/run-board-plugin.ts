import { join } from "node:path";
import { BoardPlugin } from "@pi-controller/kubernetes/board";
import { systemClock, systemRandom } from "@pi-controller/runtime";
import type { Config } from "../config/config.ts";
import { createLog } from "../log.ts";

/**
 * Runs the device plugin that gives a peer's pod access to its board, from a separate pod; see `packaging/kubernetes`.
 * Runs until the process is signalled to stop.
 */
export async function runBoardPlugin(
  config: Config,
  { KUBELET_DIRECTORY: kubelet = "/var/lib/kubelet" }: NodeJS.ProcessEnv,
): Promise<void> {
  const log = await createLog(config, { name: config.name });
  const plugin = new BoardPlugin(
    { clock: systemClock(), random: systemRandom(), logger: log.component("kubernetes") },
    { directory: join(kubelet, "device-plugins"), devices: "/host/dev" },
  );
  await plugin.start();
  for (const signal of ["SIGTERM", "SIGINT"] as const)
    process.on(signal, () => void plugin.stop().then(() => process.exit(0)));
}
