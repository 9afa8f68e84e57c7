import type { DoctorFinding } from "@pi-controller/feature/doctor";
import type { ManualPlace } from "@pi-controller/schema";
import type { Diagnosis } from "../contract/index.ts";
import { checkDevices, checkGroups, checkInterfaces, checkModules } from "./device-checks.ts";
import type { ExaminedMachine } from "./examined-machine.ts";
import { checkOf, notChecked, skipped } from "./finding.ts";
import { checkMulticast, checkPorts, checkWifiPowerSaving } from "./network-checks.ts";
import {
  checkBoot,
  checkCgroups,
  checkClock,
  checkDisk,
  checkIdentity,
  checkJournal,
  checkMemory,
  checkPowerSupply,
  checkRootHelper,
  checkTemperature,
} from "./system-checks.ts";
import { checkWatchdog } from "./watchdog-check.ts";

type Examination = (machine: ExaminedMachine) => DoctorFinding | Promise<DoctorFinding>;

const examinations: Readonly<Record<string, Examination>> = {
  Devices: checkDevices,
  Groups: checkGroups,
  "Kernel modules": checkModules,
  Interfaces: checkInterfaces,
  "Power supply": checkPowerSupply,
  Temperature: checkTemperature,
  Clock: checkClock,
  Disk: checkDisk,
  Memory: checkMemory,
  Cgroups: checkCgroups,
  Boot: checkBoot,
  Watchdog: checkWatchdog,
  Journal: checkJournal,
  "Root helper": checkRootHelper,
  "Wi-Fi power saving": checkWifiPowerSaving,
  Multicast: checkMulticast,
  Ports: checkPorts,
  Identity: checkIdentity,
};

/** The checks that the manual explains outside of the doctor's own guide. */
const places = new Map<Examination, ManualPlace>([
  [checkInterfaces, "guides/interfaces"],
  [checkClock, "concepts/clocks"],
  [checkDisk, "guides/disks"],
  [checkMemory, "guides/small-machines"],
  [checkWatchdog, "guides/boot#the-hardware-watchdog"],
  [checkIdentity, "guides/cards#copied-cards"],
]);

/** The other checks would examine the computer that runs the simulation. */
const FOR_SIMULATED_BOARDS: readonly Examination[] = [
  checkInterfaces,
  checkPowerSupply,
  checkTemperature,
  checkIdentity,
];

/**
 * Runs all checks at once. Never rejects: a check that cannot be made is reported as skipped, with the reason.
 *
 * @param featureChecks by name; each resolves to undefined if there is nothing to check
 */
export async function diagnose(
  machine: ExaminedMachine,
  featureChecks: Readonly<Record<string, () => Promise<DoctorFinding | undefined>>> = {},
): Promise<Diagnosis> {
  const { kernel, model, operatingSystem, simulated } = machine.board;
  const checkingFeatures = Object.entries(featureChecks).map(async ([name, check]) => {
    const finding = await check().catch(notChecked);
    return finding === undefined ? [] : [checkOf(name, finding, "guides/doctor")];
  });
  const checks = await Promise.all(
    Object.entries(examinations).map(async ([name, examination]) =>
      checkOf(name, await run(examination, machine), places.get(examination) ?? "guides/doctor"),
    ),
  );
  checks.push(...(await Promise.all(checkingFeatures)).flat());
  return { version: machine.peer.version, model, operatingSystem, kernel, simulated, checks };
}

async function run(examination: Examination, machine: ExaminedMachine): Promise<DoctorFinding> {
  if (machine.board.simulated && !FOR_SIMULATED_BOARDS.includes(examination)) {
    return skipped("The board is simulated.");
  }
  try {
    return await examination(machine);
  } catch (error) {
    return notChecked(error);
  }
}
