// Starts peers on what a release has stored: its data directories, and the backup on its USB drive.
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { SettableClock } from "../support/fake-time.ts";
import { type Cleanup, PeerProcess } from "../support/peer-process.ts";
import { type DataStep, type RecordedData, recordedPath } from "./releases.ts";
import { Player } from "./session.ts";
import { type PeerChoices, serveK3s, startPeers } from "./start-peers.ts";

/** How long after the recording each list of steps is played. The recorded tokens last ten years, and certificates a month. */
const LATER_SECONDS = { found: 700 * 86_400, recent: 3_600, restored: 700 * 86_400 } as const;
/** Otherwise the old records would be pruned at some moment during the test. */
const KEEP_RECORDS = ["--events-keep-days", "3650", "--audit-keep-days", "3650"];

/** A bundle distrusts a clock that shows a time before it was built. The source has a fixed, earlier build date. */
const FROM_SOURCE = [
  process.execPath,
  "--disable-warning=ExperimentalWarning",
  join(import.meta.dirname, "../../peer/src/main.ts"),
];

export interface StoredData extends RecordedData, Pick<PeerChoices, "program"> {
  readonly commit: string;
}

export type Occasion = keyof typeof LATER_SECONDS;

/** A wrapper for a peer that sees the directory as a drive at `/media/usb`, in a mount namespace of its own. */
export function withDrive(directory: string): readonly string[] {
  const script = 'mount -t tmpfs tmpfs /media; mkdir /media/usb; mount --bind "$0" /media/usb; exec "$@"';
  return ["unshare", "--mount", "sh", "-ec", script, directory];
}

/** Starts the peers that one list of steps talks to. */
export function startFor(cleanup: Cleanup, stored: StoredData, occasion: Occasion): Promise<Player> {
  return occasion === "restored"
    ? startForRestore(cleanup, stored)
    : openDataDirectory(cleanup, stored, occasion);
}

/** The archive of a node's data directory. */
export function directoryArchive(commit: string, name: string): string {
  return recordedPath(commit, name === "pi-a" ? "data.tar.gz" : `data-${name}.tar.gz`);
}

/**
 * Starts `pi-a` on a copy of its data directory, with a copy of the drive. Another recorded node stays off until a step turns it on.
 * Any other node that steps go to is new, for them to enrol: unlike the node that stored a signed record, it has to verify it.
 */
async function openDataDirectory(cleanup: Cleanup, stored: StoredData, occasion: Occasion): Promise<Player> {
  const choices = later(cleanup, stored, occasion);
  const unpack = (name: string) => {
    const dataDirectory = cleanup.temporaryDirectory();
    const archive = directoryArchive(stored.commit, name);
    execFileSync("tar", ["--extract", "--no-same-owner", "--file", archive, "--directory", dataDirectory]);
    return { ...choices, name, dataDirectory, flags: ["--no-mdns", ...KEEP_RECORDS] };
  };
  const drive = cleanup.temporaryDirectory();
  const recordedDrive = recordedPath(stored.commit, "drive");
  if (existsSync(recordedDrive)) cpSync(recordedDrive, drive, { recursive: true });
  const first = cleanup.peer(await PeerProcess.start({ ...unpack("pi-a"), wrapper: withDrive(drive) }));

  const others = otherNodesOf(stored[occasion]);
  const recorded = others.filter((name) => existsSync(directoryArchive(stored.commit, name)));
  const newcomers = others.filter((name) => !recorded.includes(name));
  const { peers, names } = await startPeers(
    cleanup,
    newcomers.map(() => choices),
    newcomers,
  );
  return new Player(cleanup, {
    peers: [first, ...peers],
    nodes: recorded.map(unpack),
    names: new Map([...Object.entries(stored.names), ...names]),
  });
}

/**
 * Starts a new node, and one for each other node that steps go to. The session has two more names: `backups` (the folder on the
 * drive) and `backup` (the mesh's file).
 */
async function startForRestore(cleanup: Cleanup, stored: StoredData): Promise<Player> {
  const choices = { ...later(cleanup, stored, "restored"), flags: await serveK3s(cleanup) };
  const nodes = ["pi-a", ...otherNodesOf(stored.restored)];
  const { names, ...started } = await startPeers(
    cleanup,
    nodes.map(() => choices),
    nodes,
  );
  const backups = recordedPath(stored.commit, "drive/backups");
  const backup = readFileSync(join(backups, `pi-controller-${stored.names["backup-id"]}.age`), "utf8");
  const all = new Map([...Object.entries(stored.names), ...names, ["backups", backups], ["backup", backup]]);
  return new Player(cleanup, { ...started, names: all });
}

/** The nodes besides `pi-a` that the steps go to. */
function otherNodesOf(steps: readonly DataStep[] = []): string[] {
  return [...new Set(steps.flatMap(({ at }) => at ?? []))];
}

/** The peer's clock shows the same time after the recording, whatever today's date is. */
function later(cleanup: Cleanup, { at, program }: StoredData, occasion: Occasion): PeerChoices {
  const timeMs = Date.parse(at) + LATER_SECONDS[occasion] * 1_000;
  const chosen = program ?? (timeMs < Date.now() ? FROM_SOURCE : undefined);
  return { env: clockAt(cleanup, timeMs), ...(chosen && { program: chosen }) };
}

/** @returns the environment of a process whose clock now shows the given time */
export function clockAt(cleanup: Cleanup, timeMs: number): Readonly<Record<string, string>> {
  const clock = new SettableClock(join(cleanup.temporaryDirectory(), "clock"), (timeMs - Date.now()) / 1_000);
  // The clock is never set again, and reading its file at every call would slow the peer down.
  return { ...clock.env, FAKETIME_NO_CACHE: "0" };
}
