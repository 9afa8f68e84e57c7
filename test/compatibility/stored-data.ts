// Starts peers on what a release has stored: its data directory, and the backup on its USB drive.
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { SettableClock } from "../support/fake-time.ts";
import { type Cleanup, PeerProcess } from "../support/peer-process.ts";
import { type RecordedData, recordedPath } from "./releases.ts";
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

/**
 * Starts a peer on a copy of the data directory, with a copy of the drive. If steps go to `pi-b`, it also starts a new node for them to
 * enrol: unlike the node that stored a signed record, that one has to verify it.
 */
async function openDataDirectory(cleanup: Cleanup, stored: StoredData, occasion: Occasion): Promise<Player> {
  const dataDirectory = cleanup.temporaryDirectory();
  const archive = recordedPath(stored.commit, "data.tar.gz");
  execFileSync("tar", ["--extract", "--no-same-owner", "--file", archive, "--directory", dataDirectory]);
  const drive = cleanup.temporaryDirectory();
  const recordedDrive = recordedPath(stored.commit, "drive");
  if (existsSync(recordedDrive)) cpSync(recordedDrive, drive, { recursive: true });
  const node = {
    name: "pi-a",
    dataDirectory,
    flags: ["--no-mdns", ...KEEP_RECORDS],
    wrapper: withDrive(drive),
  };
  const choices = later(cleanup, stored, occasion);
  const peer = cleanup.peer(await PeerProcess.start({ ...choices, ...node }));
  const hasNewcomer = stored[occasion]?.some(({ at }) => at === "pi-b");
  const { peers, names } = await startPeers(cleanup, hasNewcomer ? [choices] : [], ["pi-b"]);
  return new Player(cleanup, {
    peers: [peer, ...peers],
    names: new Map([...Object.entries(stored.names), ...names]),
  });
}

/** Starts a new node. Its session has two more names: `backups` (the folder on the drive) and `backup` (the mesh's file). */
async function startForRestore(cleanup: Cleanup, stored: StoredData): Promise<Player> {
  const flags = await serveK3s(cleanup);
  const { peers, names } = await startPeers(cleanup, [{ ...later(cleanup, stored, "restored"), flags }]);
  const backups = recordedPath(stored.commit, "drive/backups");
  const backup = readFileSync(join(backups, `pi-controller-${stored.names["backup-id"]}.age`), "utf8");
  const all = new Map([...Object.entries(stored.names), ...names, ["backups", backups], ["backup", backup]]);
  return new Player(cleanup, { peers, names: all });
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
