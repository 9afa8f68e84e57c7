import {
  cleanText,
  explainAptFailure,
  type RootAccess,
  runChecked,
  UNIT_FOLDER,
  type UnprivilegedAccess,
} from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { type UpdateSummary, type UpdateTaskKind, updateTaskKinds } from "../../contract/debian.ts";
import { UPDATE_UNIT } from "../../contract/machine-state.ts";
import { readPlan } from "./apt-plan.ts";
import {
  BOOT_FOLDER,
  RUNNING_FOLDER,
  UPDATE_FOLDER,
  UPDATE_SCRIPT,
  UPDATE_UNIT_TEXT,
} from "./update-script.ts";

export interface TaskRequest {
  readonly id: string;
  readonly kind: UpdateTaskKind;
}

export interface UpdateTask extends TaskRequest {
  /** `interrupted`: its script has stopped without a result, for example in a power cut. */
  readonly state: "running" | "interrupted" | "ended";
  /** The number of packages that an ended task has begun to install. */
  readonly changes: number;
  /** Null unless it has failed. */
  readonly problem: UpdateSummary["problem"];
}

const LOG = `journalctl --unit ${UPDATE_UNIT.replace(".service", "")}`;
const REPAIR = "sudo dpkg --configure -a && sudo apt --fix-broken install";

/** What the script's results mean. `fromApt`: the details are apt's output, and not the script's own words. */
const FAILURES: Readonly<Record<string, { summary: string; repair: string; fromApt?: true }>> = {
  lists: {
    summary: "The package lists could not be loaded",
    repair: "Remove the cause; sudo apt update shows whether it is gone",
    fromApt: true,
  },
  plan: {
    summary: "apt cannot work out the updates",
    repair: `Run there: ${REPAIR}`,
    fromApt: true,
  },
  downgrade: {
    summary: "A pin asks for an older version of these packages",
    repair: "Install that version there with sudo apt upgrade, or remove the pin from /etc/apt/preferences.d",
  },
  download: {
    summary: "The updates could not be downloaded",
    repair: "Remove the cause; sudo apt --download-only upgrade shows whether it is gone",
    fromApt: true,
  },
  install: {
    summary: "The updates could not be installed",
    repair: `Read the log there (${LOG}), remove the cause, and run: ${REPAIR}`,
    fromApt: true,
  },
  space: {
    summary: "The disk is too full for the updates",
    repair: "Free some space there, for example with sudo apt clean and sudo apt autoremove",
  },
  "read-only": {
    summary: "A file system is read-only",
    repair: "Mount it writable. If you did not make it read-only, the card may be failing: see sudo dmesg",
  },
  overlay: {
    summary: "The overlay file system is on, so updates would be lost at the next restart",
    repair: "Turn it off with sudo raspi-config, and restart the node",
  },
  services: {
    summary: "Services have failed since the updates were installed",
    repair: "See why with systemctl status there, and start them again",
  },
  interrupted: {
    summary: "The update was interrupted three times",
    repair: `Check the node's power supply and its log (${LOG}), and run there: ${REPAIR}`,
  },
};

/** The failure of a task whose script keeps stopping without a result. */
export function interruptedProblem(): NonNullable<UpdateTask["problem"]> {
  return problemOf("interrupted", "", true);
}

export async function updateTask(access: UnprivilegedAccess): Promise<UpdateTask | null> {
  const [id = "", named] = ((await access.read(`${UPDATE_FOLDER}/task`)) ?? "").trim().split(" ");
  const kind = updateTaskKinds.find((each) => each === named);
  if (kind === undefined) return null;
  // In this order, because the script writes its result before it ends.
  const isRunning = await access.exists(RUNNING_FOLDER);
  const [head = "", ...details] = ((await access.read(`${UPDATE_FOLDER}/result`)) ?? "").split("\n");
  const [endedId, outcome = ""] = head.split(" ");
  if (endedId !== id)
    return { id, kind, state: isRunning ? "running" : "interrupted", changes: 0, problem: null };
  const changes = readPlan((await access.read(`${UPDATE_FOLDER}/changes`)) ?? "").updates.length;
  const hasChanged = changes > 0 || outcome === "install";
  const problem = outcome === "done" ? null : problemOf(outcome, details.join("\n").trim(), hasChanged);
  return { id, kind, state: "ended", changes, problem };
}

function problemOf(
  outcome: string,
  details: string,
  hasChanged: boolean,
): NonNullable<UpdateTask["problem"]> {
  const { summary, repair, fromApt } = FAILURES[outcome] ?? {
    summary: "The update failed",
    repair: `See ${LOG}`,
  };
  const message = fromApt
    ? explainAptFailure(summary, details)
    : [summary, details].filter(Boolean).join(": ");
  const state = hasChanged
    ? "Some updates may be installed, and there is no rollback"
    : "No update was installed";
  return { message: cleanText(message).slice(0, 900), advice: `${state}. ${repair}. Then try again.` };
}

export async function installedThisBoot(access: UnprivilegedAccess): Promise<string | null> {
  return (await access.read(`${BOOT_FOLDER}/task`))?.trim() ?? null;
}

/** @throws MeshError ABORTED while another task is running */
export async function beginUpdateTask(access: RootAccess, { id, kind }: TaskRequest): Promise<void> {
  const last = await updateTask(access);
  if (last?.id === id && last.state !== "interrupted") return;
  if (last?.state === "running")
    throw new MeshError("ABORTED", "This node is already looking for updates, or installing them");
  if (last?.id !== id) {
    // The unit may still be ending, or may not exist yet.
    await access.run("systemctl", ["stop", UPDATE_UNIT]);
    await installUnit(access);
    for (const name of ["attempts", "changes"]) await access.remove(`${UPDATE_FOLDER}/${name}`);
    await access.write(`${UPDATE_FOLDER}/task`, `${id} ${kind}\n`, 0o644);
  }
  // An installation resumes after a power cut, even if that has broken the peer.
  if (kind === "install") await runChecked(access, "systemctl", ["enable", UPDATE_UNIT]);
  await runChecked(access, "systemctl", ["start", UPDATE_UNIT]);
}

/** Writes only what has changed, to spare the card a daily write. */
async function installUnit(access: RootAccess): Promise<void> {
  const [script, unit] = [`${UPDATE_FOLDER}/update.sh`, `${UNIT_FOLDER}/${UPDATE_UNIT}`];
  if ((await access.read(script)) !== UPDATE_SCRIPT) await access.write(script, UPDATE_SCRIPT, 0o644);
  if ((await access.read(unit)) === UPDATE_UNIT_TEXT) return;
  await access.write(unit, UPDATE_UNIT_TEXT, 0o644);
  await runChecked(access, "systemctl", ["daemon-reload"]);
}
