import { type RootAccess, runChecked } from "@pi-controller/hosts";
import { allowsApps, setAppsAllowed } from "./permission.ts";
import { APPS_PROGRAM } from "./places.ts";

const UNIT = "pi-controller-apps-setup.service";
/** Starting these to ask for their versions would delay every boot. */
const PROGRAMS = [
  "/usr/bin/docker",
  "/usr/libexec/docker/cli-plugins/docker-compose",
  "/usr/bin/caddy",
  "/usr/bin/restic",
];

/** Applies the card's `allow-apps`. The programs are installed in the background, because the boot has no network yet. */
export async function applyAllowApps(access: RootAccess, isAllowed: boolean): Promise<void> {
  if ((await allowsApps(access)) !== isAllowed) await setAppsAllowed(access, isAllowed);
  if (!isAllowed || (await access.exists(`/run/systemd/transient/${UNIT}`))) return;
  const programs = await Promise.all(PROGRAMS.map((path) => access.exists(path)));
  if (programs.every(Boolean)) return;
  const properties = [
    ...["Wants=network-online.target", "After=network-online.target"],
    ...["Restart=on-failure", "RestartSec=2min", "StartLimitIntervalSec=1d", "StartLimitBurst=10"],
  ];
  await runChecked(access, "systemd-run", [
    ...[`--unit=${UNIT}`, "--quiet", "--no-block", ...properties.map((property) => `--property=${property}`)],
    ...["--", ...APPS_PROGRAM, "allow-apps"],
  ]);
}
