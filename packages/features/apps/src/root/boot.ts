// Starts apps after a boot even if the peer does not run.
import { enableUnit, type RootAccess, UNIT_FOLDER, UNIT_MARK } from "@pi-controller/hosts";
import { attemptEach } from "@pi-controller/runtime";
import { startApp } from "./containers.ts";
import { openUndecidedGate } from "./gate.ts";
import { allowsApps } from "./permission.ts";
import { APPS_PROGRAM, BOOT_SERVICE, BOOT_TIMER } from "./places.ts";
import { listInstallations } from "./state.ts";

const UNITS: Readonly<Record<string, string>> = {
  [BOOT_SERVICE]: `${UNIT_MARK}
[Unit]
Description=Start the apps that the Pi-Controller peer has not started
After=docker.service

[Service]
Type=oneshot
ExecStart=${APPS_PROGRAM.join(" ")} boot
# An app may be waiting for its disk.
Restart=on-failure
RestartSec=60
`,
  [BOOT_TIMER]: `${UNIT_MARK}
[Unit]
Description=Give the Pi-Controller peer time to learn which apps have moved

[Timer]
OnStartupSec=120
AccuracySec=1

[Install]
WantedBy=timers.target
`,
};

export async function installBootUnits(access: RootAccess): Promise<void> {
  const isCurrent = (await access.read(`${UNIT_FOLDER}/${BOOT_SERVICE}`)) === UNITS[BOOT_SERVICE];
  if (isCurrent && (await access.exists(`${UNIT_FOLDER}/timers.target.wants/${BOOT_TIMER}`))) return;
  for (const [unit, text] of Object.entries(UNITS)) await access.write(`${UNIT_FOLDER}/${unit}`, text, 0o644);
  await enableUnit(access, BOOT_TIMER);
}

/** Starts the active copies whose gates are still closed. One that fails does not keep the others from starting. */
export async function startUndecidedApps(access: RootAccess): Promise<void> {
  if (!(await allowsApps(access))) return;
  await attemptEach(await listInstallations(access), async ({ app }) => {
    if (await openUndecidedGate(access, app)) await startApp(access, app);
  });
}
