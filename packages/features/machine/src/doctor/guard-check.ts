import type { DoctorFinding } from "@pi-controller/feature/doctor";
import type { GuardTrial } from "@pi-controller/hardware";
import type { RootAccess } from "@pi-controller/hosts";
import type { Check } from "../contract/index.ts";
import { checkOf, failed, notChecked, ok, skipped, warning } from "./finding.ts";

export const GUARD_CHECK = "Output guard";
/** What the manual promises. */
const MAX_LATE_MS = 100;
/** The RuntimeDirectory of the guard's unit. */
const UNIT_DIRECTORY = "/run/pi-controller-guard";
const UNIT_FILE = "/usr/lib/systemd/system/pi-controller-guard.service";
/** Our image's entry point, and the marks of Docker and Podman. */
const CONTAINER_FILES = ["/usr/lib/pi-controller/init.pl", "/.dockerenv", "/run/.containerenv"];

/** How to get a guard started, and how to raise its resource limits, for each way of running the peer. */
const FIXES = {
  package: {
    start:
      "Read journalctl -u pi-controller-guard, and run: sudo systemctl kill --signal=KILL pi-controller-guard; sudo systemctl start pi-controller-guard",
    limits: "Look for overrides of LimitMEMLOCK and LimitRTPRIO with: systemctl cat pi-controller-guard",
  },
  container: {
    start: "Restart the container. An image of your own needs perl.",
    limits: "Run the container with --ulimit memlock=16777216 --ulimit rtprio=2.",
  },
  manual: {
    start: "Install perl, and restart the peer.",
    limits: "Install the Debian package, or start the peer with: ulimit -l 16384 -r 2",
  },
} as const;

interface Machine {
  readonly access: Pick<RootAccess, "exists">;
  readonly board: { readonly simulated: boolean };
}

/** Judges a test trip. Never rejects. @param test resolves to undefined on a node without pins */
export async function checkGuard(
  machine: Machine,
  test: () => Promise<GuardTrial | undefined>,
): Promise<Check> {
  const finding = await test()
    .then((trial) =>
      trial === undefined ? skipped("This node has no pins to guard.") : judge(machine, trial),
    )
    .catch(notChecked);
  return checkOf(GUARD_CHECK, finding, "reference/output-guard");
}

/** For a machine whose peer does not answer. The guard talks only to the peer, so it cannot be tested. */
export async function checkGuardWithoutPeer(access: Machine["access"]): Promise<Check> {
  const finding = (await access.exists(UNIT_DIRECTORY))
    ? warning(
        "It is running without a peer. It holds any pins that the peer has left, and some may still be on.",
        "Start the peer. To switch all outputs off and free their pins instead, run: sudo systemctl stop pi-controller-guard",
      )
    : skipped("The test needs a running peer.");
  return checkOf(GUARD_CHECK, finding, "reference/output-guard");
}

async function judge({ access, board }: Machine, trial: GuardTrial): Promise<DoctorFinding> {
  const installation = await installationOf(access);
  const fix = FIXES[installation];
  if ("problem" in trial) return failed(`${trial.problem}. Outputs stay on if the peer fails.`, fix.start);
  const { isMemoryLocked, isRealTime, lateMs } = trial;
  const detail =
    `A test trip took effect ${Math.ceil(lateMs)} ms after its deadline. ` +
    `Its memory is ${isMemoryLocked ? "locked" : "not locked"}, and it has ${isRealTime ? "real-time" : "normal"} priority.`;
  if (board.simulated) return ok(detail);
  const hasLimits = isMemoryLocked && isRealTime;
  if (installation === "container") {
    return warning(
      `${detail} Outputs stay on if the whole container is killed.`,
      `For heaters, pumps and motors, use the Debian package.${hasLimits ? "" : ` ${fix.limits}`}`,
    );
  }
  if (!hasLimits) return warning(`${detail} It can be late on a busy machine.`, fix.limits);
  return lateMs <= MAX_LATE_MS
    ? ok(detail)
    : warning(detail, "Look for a stuck I2C bus, or another program with real-time priority.");
}

async function installationOf(access: Machine["access"]): Promise<keyof typeof FIXES> {
  if (await access.exists(UNIT_FILE)) return "package";
  const marks = await Promise.all(CONTAINER_FILES.map((path) => access.exists(path)));
  return marks.includes(true) ? "container" : "manual";
}
