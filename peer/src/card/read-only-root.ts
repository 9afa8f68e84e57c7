import {
  CHOSEN_WRITABLE,
  FIRST_PROGRAM,
  kernelParameters,
  PROTECTION_PROBLEM,
  PROTECTION_SCRIPT,
  type RootAccess,
  usesDataPartition,
  withKernelParameter,
  withoutKernelParameter,
} from "@pi-controller/hosts";
import { restartIfBooting } from "./restart.ts";

const INIT = `init=${FIRST_PROGRAM}`;
/** A marker that makes the script reserve room for a second system. */
const TWO_SYSTEMS = "/usr/lib/pi-controller-read-only-root/two-systems";
/** The data partition's label, and its type once the script has filled it. */
const DATA_LABEL = "pi-data";
const FINISHED = "0x83";

/**
 * Makes the system partition read-only, or writable again, from the next boot on. During boot, it reboots at once.
 *
 * @param place the mount point of the boot partition
 * @throws Error with the reason why the system partition is not protected
 */
export async function setReadOnlyRoot(access: RootAccess, place: string, wanted: boolean): Promise<void> {
  if (await usesDataPartition(access)) {
    if ((await access.exists(CHOSEN_WRITABLE)) !== wanted) return;
    if (wanted) await access.remove(CHOSEN_WRITABLE);
    else await access.write(CHOSEN_WRITABLE, "", 0o644);
    return restartIfBooting(access);
  }
  const path = `${place}/cmdline.txt`;
  const commandLine = await access.read(path);
  const parameters = kernelParameters(commandLine ?? "");
  const isChosen = parameters.includes(INIT);
  const problem = isChosen ? await access.read(PROTECTION_PROBLEM) : undefined;
  // Keep the init script: without it, the machine would not find its data partition after a repair.
  if (problem !== undefined && (wanted || (await hasDataPartition(access)))) throw new Error(problem.trim());
  if (isChosen === wanted) return;
  if (commandLine === undefined)
    throw new Error("cmdline.txt was not found, so this may not be a Raspberry Pi");
  if (!wanted) {
    await access.remove(TWO_SYSTEMS);
    return access.write(path, withoutKernelParameter(commandLine, INIT), 0o644);
  }
  if (parameters.some((it) => it.startsWith("init="))) {
    throw new Error("cmdline.txt already sets another init program (init=)");
  }
  const script = await access.read(PROTECTION_SCRIPT);
  if (script === undefined) throw new Error(`${PROTECTION_SCRIPT} is missing`);
  await access.write(FIRST_PROGRAM, script, 0o755);
  await access.write(path, withKernelParameter(commandLine, INIT), 0o644);
  // Left by an earlier attempt.
  await access.remove(PROTECTION_PROBLEM);
  await restartIfBooting(access);
}

/**
 * Reserves room for a second system when the data partition is created. If that has failed, it is retried at once.
 *
 * @throws Error if it is too late
 */
export async function setSecondSystem(
  access: RootAccess,
  wanted: boolean,
  isProtected: boolean,
): Promise<void> {
  const isThere = await access.exists(TWO_SYSTEMS);
  if (await hasDataPartition(access)) {
    if (isThere || !wanted) return;
    throw new Error(
      "the card already has a data partition: write the image to the card again, with both settings",
    );
  }
  if (wanted && !isProtected) throw new Error("it also requires `read-only-root: yes`");
  if (wanted === isThere) return;
  if (wanted) await access.write(TWO_SYSTEMS, "", 0o644);
  else await access.remove(TWO_SYSTEMS);
  if (!isProtected || !(await access.exists(PROTECTION_PROBLEM))) return;
  await access.remove(PROTECTION_PROBLEM);
  await restartIfBooting(access);
}

/** A damaged data partition counts too. */
async function hasDataPartition(access: RootAccess): Promise<boolean> {
  if (await usesDataPartition(access)) return true;
  if (!(await access.exists(PROTECTION_PROBLEM))) return false;
  const device = (await access.run("blkid", ["--label", DATA_LABEL])).stdout.trim();
  if (device === "") return false;
  const onlyType = ["--match-tag", "PART_ENTRY_TYPE", "--output", "value"];
  const { stdout } = await access.run("blkid", ["--probe", ...onlyType, device]);
  return stdout.trim() === FINISHED;
}
