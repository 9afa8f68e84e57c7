import type { RootAccess } from "@pi-controller/hosts";

/** As long as the installation at a card's first boot may take. */
const BOOT_SECONDS = 15 * 60;
const UNIT = "pi-controller-restart";

/**
 * Reboots once the card's settings are applied and nothing is being installed. Does nothing unless the machine is booting: later,
 * it may be driving outputs, so the user decides when to restart it.
 *
 * @throws Error if systemd refuses to schedule the reboot
 */
export async function restartIfBooting(access: RootAccess): Promise<void> {
  if (!(await isBooting(access))) return;
  const { exitCode, stderr } = await access.run("systemd-run", [
    ...["--no-block", "--collect", `--unit=${UNIT}`],
    "--property=After=pi-controller-card.service pi-controller-install.service cloud-final.service",
    // cloud-final.service never starts while another unit blocks the boot.
    ...["--property=JobTimeoutSec=5min", "--property=JobTimeoutAction=reboot"],
    ...["systemctl", "reboot"],
  ]);
  // The unit exists already if another setting has asked for the reboot.
  if (exitCode !== 0 && !stderr.includes("already")) {
    throw new Error(`it needs a restart, which could not be scheduled: ${stderr.trim()}`);
  }
}

/** systemd's state alone does not tell: it stays "starting" for as long as any unit blocks the boot. */
async function isBooting(access: RootAccess): Promise<boolean> {
  const systemctl = async (...args: readonly string[]) => (await access.run("systemctl", args)).stdout.trim();
  return (
    ["initializing", "starting"].includes(await systemctl("is-system-running")) &&
    Number.parseFloat((await access.read("/proc/uptime")) ?? "") < BOOT_SECONDS &&
    (await systemctl("is-active", "pi-controller.service")) !== "active"
  );
}
