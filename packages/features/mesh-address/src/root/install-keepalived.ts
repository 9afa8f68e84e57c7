import {
  explainAptFailure,
  NOT_FOUND_EXIT_CODE,
  type ProgramResult,
  type RootAccess,
} from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";

/** For each run of apt. Both together stay below the time for which the peer waits for the root helper. */
const APT_WITHIN_MS = 6 * 60_000;
const INSTALL = [
  "install",
  "--yes",
  "--no-install-recommends",
  "--no-remove",
  "--option=DPkg::Lock::Timeout=120",
];

export async function hasKeepalived(access: Pick<RootAccess, "run">): Promise<boolean> {
  return (await access.run("keepalived", ["--version"])).exitCode !== NOT_FOUND_EXIT_CODE;
}

/** Debian's own unit of keepalived does not start without a configuration. @throws MeshError FAILED_PRECONDITION with the cause */
export async function installKeepalived(access: Pick<RootAccess, "run">): Promise<void> {
  if (await hasKeepalived(access)) return;
  // One broken source must not keep the others from being used.
  const update = await apt(access, ["update"]);
  const install = await apt(access, [...INSTALL, "keepalived"]);
  if (install.exitCode === 0) return;
  // Without a network, only the update says why the package is unknown.
  const output = [update, install].flatMap(({ stderr, stdout }) => [stdout, stderr]).join("\n");
  throw new MeshError("FAILED_PRECONDITION", explainAptFailure("keepalived could not be installed", output));
}

/** In a unit of its own, because the root helper has no network, and too few rights for a package's scripts. */
function apt(access: Pick<RootAccess, "run">, args: readonly string[]): Promise<ProgramResult> {
  const unit = [
    "--quiet",
    "--collect",
    "--wait",
    "--pipe",
    "--setenv=DEBIAN_FRONTEND=noninteractive",
    "--setenv=LC_ALL=C",
  ];
  return access.run("systemd-run", [...unit, "--", "apt-get", "--quiet", ...args], {
    timeoutMs: APT_WITHIN_MS,
  });
}
