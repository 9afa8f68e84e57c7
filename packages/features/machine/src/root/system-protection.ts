import type { RootAccess } from "@pi-controller/hosts";
import {
  CARD_PLACES,
  CARD_PROBLEMS_FILE,
  CARD_SETTINGS_FILES,
  CHOSEN_WRITABLE,
  FIRST_PROGRAM,
  kernelParameters,
  PROTECTED_SYSTEM,
  PROTECTION_PROBLEM,
  PROTECTION_SCRIPT,
  runChecked,
  usesDataPartition,
  withCardSetting,
} from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import type { SystemProtection } from "../contract/system-protection.ts";

/** Applies the card's settings file. */
export const CARD_UNIT = "pi-controller-card.service";
/** Matches the unit's own timeout. */
const APPLY_WITHIN_MS = 130_000;
const SETTING = "read-only-root";

type Reading = Pick<RootAccess, "read" | "exists">;

export async function systemProtection(access: Reading): Promise<SystemProtection> {
  const place = await findPlace(access);
  const commandLine = place === undefined ? undefined : await access.read(`${place}/cmdline.txt`);
  const problem = await access.read(PROTECTION_PROBLEM);
  return {
    available: place !== undefined && (await access.exists(PROTECTION_SCRIPT)),
    protected: await access.exists(PROTECTED_SYSTEM),
    afterRestart: (await usesDataPartition(access))
      ? !(await access.exists(CHOSEN_WRITABLE))
      : kernelParameters(commandLine ?? "").includes(`init=${FIRST_PROGRAM}`),
    problem: problem?.trim() ?? null,
  };
}

/**
 * Writes the setting into the card's settings file, which is read at every boot, and applies that file now.
 */
export async function protectSystem(access: RootAccess, wanted: boolean): Promise<void> {
  const place = await findPlace(access);
  if (place === undefined || !(await access.exists(PROTECTION_SCRIPT))) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      "This machine does not boot from a card with the Raspberry Pi OS layout, so its system partition cannot be made read-only",
    );
  }
  const path = await settingsFile(access, place);
  const before = await access.read(path);
  if (before?.includes("\0") || before?.includes("\ufffd")) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${path} is not in UTF-8: save it as UTF-8, or add ${SETTING} to it yourself`,
    );
  }
  const text = withCardSetting(before ?? "", SETTING, wanted ? "yes" : "no");
  if (text !== before) await access.write(path, text, 0o644);
  await applySettings(access);
  if ((await systemProtection(access)).afterRestart === wanted) return;
  const folder = path.slice(0, path.lastIndexOf("/"));
  const problems = ((await access.read(`${folder}/${CARD_PROBLEMS_FILE}`)) ?? "").split(/\r?\n/);
  // If no problem names this setting, the whole file was unreadable.
  const problem = problems.find((line) => line.includes(SETTING)) ?? problems[0];
  // Undo the change, unless secrets have been removed from the file in the meantime.
  if (text !== before && (await access.read(path)) === text) {
    if (before === undefined) await access.remove(path);
    else await access.write(path, before, 0o644);
    await applySettings(access);
  }
  throw new MeshError(
    "FAILED_PRECONDITION",
    problem || `${path} could not be applied: see the log of ${CARD_UNIT}`,
  );
}

async function applySettings(access: RootAccess): Promise<void> {
  await runChecked(access, "systemctl", ["start", CARD_UNIT], { timeoutMs: APPLY_WITHIN_MS });
}

/** Finds the boot partition by the kernel's command line in it. */
export async function findPlace(access: Reading): Promise<string | undefined> {
  for (const place of CARD_PLACES) {
    // The older location may hold only a note that the file has moved.
    if (/\S=/.test((await access.read(`${place}/cmdline.txt`)) ?? "")) return place;
  }
  return undefined;
}

/** The path of the settings file in effect, or the path at which to create one. */
export async function settingsFile(access: Reading, place: string): Promise<string> {
  for (const path of CARD_PLACES.flatMap((folder) =>
    CARD_SETTINGS_FILES.map((name) => `${folder}/${name}`),
  )) {
    if (await access.exists(path)) return path;
  }
  return `${place}/${CARD_SETTINGS_FILES[0]}`;
}
