// Works on etcd's files directly, because without a quorum K3s answers no requests and takes no snapshots.
import {
  type RootAccess,
  runChecked,
  STOP_WITHIN_MS,
  unfinished,
  withoutSecrets,
} from "@pi-controller/hosts";
import { DATA_FOLDER, k3sState, PROGRAM } from "@pi-controller/hosts/k3s";
import { MeshError } from "@pi-controller/schema";
import type { EtcdFiles } from "../contract/k3s-schemas.ts";
import { TOKEN_REFUSAL } from "../tokens/server-token.ts";
import { inspectData, isDiskMissing } from "./inspect-data.ts";
import { readSecret } from "./k3s-secrets.ts";
import { configureNextToken, countStagedTokens } from "./k3s-tokens.ts";
import { numberSnapshot, pruneSnapshots } from "./prune-snapshots.ts";

const SNAPSHOTS = `${DATA_FOLDER}/snapshots`;
const ETCD = `${DATA_FOLDER}/server/db/etcd`;
/** K3s refuses a second reset while this file exists, even if the first was interrupted (`pkg/cluster/managed.go`). */
const RESET_FLAG = `${DATA_FOLDER}/server/db/reset-flag`;
const RESET_UNIT = "pi-controller-k3s-reset.service";
const WITHIN_MS = 600_000;

type FileReader = Pick<RootAccess, "exists" | "readPart">;

export async function inspectEtcdFiles(access: FileReader): Promise<EtcdFiles> {
  return {
    hasData: await access.exists(`${ETCD}/member/wal`),
    isRemoved: await access.exists(`${ETCD}/tombstone`),
    appliedIndex: await readAppliedIndex(access, `${ETCD}/member/snap/db`),
  };
}

/** The offsets in each of the two meta pages with which a bbolt file starts. */
const META = { magic: 16, pageBytes: 24, rootPage: 32, transaction: 64, bytes: 80 };
const BOLT_MAGIC = 0xed0cdaed;
const MAX_PAGE_BYTES = 65_536;
const INDEX_KEY = "consistent_index";

/** etcd's `meta` bucket is small, so bbolt stores it inside the root page, with each value right after its key. */
async function readAppliedIndex(access: FileReader, path: string): Promise<number | null> {
  if (!(await access.exists(path))) return null;
  const read = async (offset: number, bytes: number) =>
    Buffer.from(await access.readPart(path, offset, bytes));
  const isMeta = (page: Buffer) => page.length === META.bytes && page.readUInt32LE(META.magic) === BOLT_MAGIC;
  const first = await read(0, META.bytes);
  if (!isMeta(first)) return null;
  const pageBytes = Math.min(first.readUInt32LE(META.pageBytes), MAX_PAGE_BYTES);
  const second = await read(pageBytes, META.bytes);
  const isSecondNewer =
    isMeta(second) && second.readBigUInt64LE(META.transaction) > first.readBigUInt64LE(META.transaction);
  const root = await read(
    (isSecondNewer ? second : first).readUInt32LE(META.rootPage) * pageBytes,
    pageBytes,
  );
  const key = root.indexOf(INDEX_KEY);
  const value = key + INDEX_KEY.length;
  return key === -1 || value + 8 > root.length ? null : Number(root.readBigUInt64BE(value));
}

/** An existing copy of that name stays, since the data may have been changed after it was made. */
export async function copyEtcd(access: RootAccess, name: string): Promise<void> {
  await requireStopped(access);
  await requireDisk(access);
  const folder = `${SNAPSHOTS}/${name}`;
  const mark = unfinished(folder);
  const isCopied = (await access.exists(folder)) && !(await access.exists(mark));
  if (isCopied || !(await access.exists(`${ETCD}/member`))) return;
  await access.write(mark, "", 0o600);
  await access.remove(folder);
  try {
    await access.write(`${folder}/token`, `${await readSecret(access, "server token")}\n`, 0o600);
    await numberSnapshot(access, SNAPSHOTS, name);
    await runChecked(access, "cp", ["--archive", `${ETCD}/.`, `${folder}/etcd`], { timeoutMs: WITHIN_MS });
    await runChecked(access, "sync", ["--file-system", folder], { timeoutMs: WITHIN_MS });
  } catch (error) {
    await access.remove(folder);
    await access.remove(mark);
    throw error;
  }
  await access.remove(mark);
}

/** Not part of copying, because retries of a failing reset would push out the only untouched copy. */
export function pruneCopies(access: RootAccess): Promise<void> {
  return pruneSnapshots(access, SNAPSHOTS);
}

export async function discardEtcd(access: RootAccess, copyName: string): Promise<void> {
  await copyEtcd(access, copyName);
  await access.remove(ETCD);
}

/** The reset also gives the member its new address (`Reset` in K3s' `pkg/etcd/etcd.go`). */
export async function resetEtcd(access: RootAccess, copyName: string): Promise<void> {
  const { hasData, isRemoved } = await inspectEtcdFiles(access);
  // In both cases K3s would create an empty cluster.
  if (!hasData || isRemoved)
    throw new MeshError("FAILED_PRECONDITION", "This machine has no etcd data to recover from");
  // An earlier attempt may have outlived its caller.
  await access.run("systemctl", ["stop", RESET_UNIT], { timeoutMs: STOP_WITHIN_MS });
  await copyEtcd(access, copyName);
  await runReset(access, await countStagedTokens(access));
}

/** @param retries how many more tokens to try, since an unfinished rotation may have encrypted the data with any of them */
async function runReset(access: RootAccess, retries: number): Promise<void> {
  await access.remove(RESET_FLAG);
  // Runs in a unit of its own, because the root helper's unit has no network access.
  const unit = [`--unit=${RESET_UNIT}`, "--property=Delegate=yes", `--property=RuntimeMaxSec=${WITHIN_MS}ms`];
  const args = [
    "--quiet",
    "--collect",
    "--wait",
    "--pipe",
    ...unit,
    "--",
    PROGRAM,
    "server",
    "--cluster-reset",
  ];
  const { stderr, stdout } = await access.run("systemd-run", args, { timeoutMs: WITHIN_MS });
  // The exit code proves nothing: some versions log this as a fatal error, and a reset that is stopped may exit with 0.
  if ((stdout + stderr).includes("restart without --cluster-reset flag now")) return;
  if (retries > 0 && TOKEN_REFUSAL.test(stdout + stderr)) {
    await configureNextToken(access);
    return runReset(access, retries - 1);
  }
  const reason = withoutSecrets(stderr.trim().split("\n").at(-1) ?? "");
  throw new MeshError("INTERNAL", `K3s failed to reset etcd: ${reason || "reason unknown"}`);
}

/** A node can reboot without its disk after the plan was made, and a reset runs outside the unit that waits for it. */
async function requireDisk(access: RootAccess): Promise<void> {
  const data = await inspectData(access);
  if (isDiskMissing(data))
    throw new MeshError("FAILED_PRECONDITION", `K3s is missing its data: ${data.missing}`);
}

async function requireStopped(access: RootAccess): Promise<void> {
  const { role, state } = await k3sState(access);
  if (role === "server" && (state === "stopped" || state === "failed")) return;
  throw new MeshError("FAILED_PRECONDITION", "This machine has no stopped K3s server");
}
