import { MeshError, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { K3S_VOLUMES_FOLDER, type K3sConfiguration, type K3sState, k3sVersionSchema } from "../host-types.ts";
import type { RootAccess } from "../root-access.ts";
import { listFolder } from "./folders.ts";
import { runChecked, withoutSecrets } from "./run-checked.ts";
import { UNIT_FOLDER, UNIT_MARK } from "./systemd.ts";

// Where K3s and what belongs to it lie on a machine (K3s documentation, "Configuration options", "Uninstalling K3s").
export const PROGRAM = "/usr/local/bin/k3s";
export const SETTINGS_FOLDER = "/etc/rancher/k3s";
export const SETTINGS = `${SETTINGS_FOLDER}/config.yaml`;
/** Written by every server for its admin. */
export const KUBECONFIG = `${SETTINGS_FOLDER}/k3s.yaml`;
export const RANCHER_FOLDER = "/var/lib/rancher";
export const DATA_FOLDER = `${RANCHER_FOLDER}/k3s`;
/** What each node has, servers too. */
export const AGENT_FOLDER = `${DATA_FOLDER}/agent`;
export const IMAGES_FOLDER = `${AGENT_FOLDER}/images`;
export const SERVER_TOKEN = `${DATA_FOLDER}/server/token`;
/** Briefly in the data folder while the speed of its disk is measured. */
export const SYNC_TEST_FILE = ".pi-controller-sync-test";

type Role = K3sConfiguration["role"];
export const roles: readonly Role[] = ["server", "agent"];

/** As K3s' own installer calls them, so that K3s' documentation fits. */
export function unitOf(role: Role): string {
  return role === "server" ? "k3s.service" : "k3s-agent.service";
}

/** First thing that is written and last one that is removed: with it K3s is ours, however far an act came. */
const RECORD = `${SETTINGS_FOLDER}/pi-controller.json`;

const recordSchema = z.object({
  version: k3sVersionSchema,
  /** Of the program. */
  sha256: z.string(),
  imagesFileName: z.string().nullable(),
  imagesSha256: z.string().nullable(),
  /** Whether the files above are all in their places. */
  complete: z.boolean(),
});
export type K3sRecord = z.infer<typeof recordSchema>;

/**
 * What this product has put on the machine of K3s.
 *
 * @returns undefined when there is no K3s at all, `foreign` when somebody else has installed one
 */
async function findRecord(access: RootAccess): Promise<K3sRecord | "foreign" | undefined> {
  for (const role of roles) {
    const unit = await access.read(`${UNIT_FOLDER}/${unitOf(role)}`);
    if (unit !== undefined && !unit.startsWith(UNIT_MARK)) return "foreign";
  }
  const text = await access.read(RECORD);
  if (text !== undefined) return parseInput(recordSchema, JSON.parse(text), RECORD);
  for (const path of [PROGRAM, SETTINGS]) {
    if (await access.exists(path)) return "foreign";
  }
  return (await k3sDataPaths(access)).length > 0 ? "foreign" : undefined;
}

/** What K3s itself keeps in its data folder: everything but the volumes, which belong to the user. */
export async function k3sDataPaths(access: RootAccess): Promise<readonly string[]> {
  const names = (await listFolder(access, DATA_FOLDER)).filter((name) => name !== SYNC_TEST_FILE);
  const paths = names.map((name) => `${DATA_FOLDER}/${name}`);
  return paths.filter((path) => path !== K3S_VOLUMES_FOLDER);
}

/**
 * As `findRecord`, for acts that change or tell something of K3s.
 *
 * @throws MeshError FAILED_PRECONDITION when it is somebody else's
 */
export async function ownRecord(access: RootAccess): Promise<K3sRecord | undefined> {
  const record = await findRecord(access);
  if (record !== "foreign") return record;
  throw new MeshError(
    "FAILED_PRECONDITION",
    "K3s is already installed on this machine, but not by Pi-Controller: remove it first with k3s-uninstall.sh or k3s-agent-uninstall.sh",
  );
}

/** @throws MeshError FAILED_PRECONDITION when there is no K3s, half of one, or somebody else's */
export async function installedRecord(access: RootAccess): Promise<K3sRecord> {
  const record = await ownRecord(access);
  if (record?.complete) return record;
  throw new MeshError("FAILED_PRECONDITION", "K3s is not installed on this machine");
}

export async function writeRecord(access: RootAccess, record: K3sRecord): Promise<void> {
  await access.write(RECORD, `${JSON.stringify(record)}\n`, 0o600);
}

const LOG_LINES = 200;
const REASON_LINES = 3;
const REASON_LENGTH = 1_000;

export async function k3sState(access: RootAccess): Promise<K3sState> {
  const record = await findRecord(access);
  const nothing = { role: null, version: null, sha256: null, reason: null };
  if (record === undefined) return { ...nothing, state: "removed" };
  if (record === "foreign") return { ...nothing, state: "foreign" };
  const installed = record.complete
    ? { ...nothing, version: record.version, sha256: record.sha256 }
    : { ...nothing, reason: "An installation was interrupted: install it again, or remove it" };
  const role = await configuredRole(access);
  if (role === undefined) return { ...installed, state: "stopped" };
  const { state, restarts } = await stateOfUnit(access, unitOf(role));
  const needsReason = state === "failed" || state === "starting";
  const reason = needsReason ? await lastWords(access, unitOf(role)) : installed.reason;
  return { ...installed, role, state, reason, restarts };
}

/** What the machine was configured as. */
async function configuredRole(access: RootAccess): Promise<K3sConfiguration["role"] | undefined> {
  for (const role of roles) {
    if (await access.exists(`${UNIT_FOLDER}/${unitOf(role)}`)) return role;
  }
  return undefined;
}

/** The unit that K3s runs as. @throws MeshError FAILED_PRECONDITION when there is none that this product has put there */
export async function configuredUnit(access: RootAccess): Promise<string> {
  await installedRecord(access);
  const role = await configuredRole(access);
  if (role !== undefined) return unitOf(role);
  throw new MeshError("FAILED_PRECONDITION", "K3s is installed on this machine, but not configured");
}

async function stateOfUnit(
  access: RootAccess,
  unit: string,
): Promise<Required<Pick<K3sState, "state" | "restarts">>> {
  const shown = await runChecked(access, "systemctl", [
    "show",
    unit,
    "--property=ActiveState,SubState,NRestarts",
  ]);
  const properties: Partial<Record<string, string>> = Object.fromEntries(
    shown.split("\n").map((line) => line.split("=")),
  );
  const { ActiveState: active, SubState: detail = "", NRestarts: restarts = "0" } = properties;
  return { state: stateFrom(active, detail), restarts: Number(restarts) };
}

/** @param active and `detail`: systemd's `ActiveState` and `SubState` */
function stateFrom(active: string | undefined, detail: string): K3sState["state"] {
  if (active === "active" || active === "reloading") return "running";
  if (active === "failed" || detail.startsWith("auto-restart")) return "failed";
  return active === "activating" ? "starting" : "stopped";
}

/** The last lines of the log in which K3s says what is wrong, or else just the last ones. */
async function lastWords(access: RootAccess, unit: string): Promise<string | null> {
  const args = [`--unit=${unit}`, `--lines=${LOG_LINES}`, "--output=cat", "--no-pager", "--quiet"];
  const { stdout } = await access.run("journalctl", args);
  const lines = stdout.split("\n").filter((line) => line.trim() !== "");
  const complaints = lines.filter((line) => /level=(fatal|error)|^(FATA|ERRO)\b|\bError:/.test(line));
  const text = (complaints.length > 0 ? complaints : lines).slice(-REASON_LINES).join("\n");
  const token = await configuredToken(access);
  return text === "" ? null : withoutSecrets(text, [token]).slice(-REASON_LENGTH);
}

/** The token in K3s' settings, to be kept out of what people see; empty when there is none. */
export async function configuredToken(access: RootAccess): Promise<string> {
  return /^token: "(.*)"$/m.exec((await access.read(SETTINGS)) ?? "")?.[1] ?? "";
}
