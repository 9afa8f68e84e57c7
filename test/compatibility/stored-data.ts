// Starts peers on what a release has stored: its data directory, and the backup on its USB drive.
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { SettableClock } from "../support/fake-time.ts";
import { type Cleanup, PeerProcess } from "../support/peer-process.ts";
import { type RecordedData, recordedPath } from "./releases.ts";
import { Player } from "./session.ts";
import { type PeerChoices, serveK3s, startPeers } from "./start-peers.ts";

/** The recorded tokens last ten years, and certificates a month. */
const LATER_SECONDS = 700 * 86_400;
/** Otherwise the old records would be pruned at some moment during the test. */
const KEEP_RECORDS = ["--events-keep-days", "3650", "--audit-keep-days", "3650"];

export interface StoredData extends Pick<RecordedData, "at" | "names">, Pick<PeerChoices, "program"> {
  readonly commit: string;
}

/** A wrapper for a peer that sees the directory as a drive at `/media/usb`, in a mount namespace of its own. */
export function withDrive(directory: string): readonly string[] {
  const script = 'mount -t tmpfs tmpfs /media; mkdir /media/usb; mount --bind "$0" /media/usb; exec "$@"';
  return ["unshare", "--mount", "sh", "-ec", script, directory];
}

/** Starts a peer on a copy of the data directory, with a copy of the drive. */
export async function openDataDirectory(cleanup: Cleanup, stored: StoredData): Promise<Player> {
  const dataDirectory = cleanup.temporaryDirectory();
  const archive = recordedPath(stored.commit, "data.tar.gz");
  execFileSync("tar", ["--extract", "--no-same-owner", "--file", archive, "--directory", dataDirectory]);
  const drive = cleanup.temporaryDirectory();
  const recordedDrive = recordedPath(stored.commit, "drive");
  if (existsSync(recordedDrive)) cpSync(recordedDrive, drive, { recursive: true });
  const peer = await PeerProcess.start({
    ...yearsLater(cleanup, stored),
    name: "pi-a",
    dataDirectory,
    flags: ["--no-mdns", ...KEEP_RECORDS],
    wrapper: withDrive(drive),
  });
  return new Player(cleanup, { peers: [cleanup.peer(peer)], names: new Map(Object.entries(stored.names)) });
}

/** Starts a new node. Its session has two more names: `backups` (the folder on the drive) and `backup` (the mesh's file). */
export async function startForRestore(cleanup: Cleanup, stored: StoredData): Promise<Player> {
  const flags = await serveK3s(cleanup);
  const { peers, names } = await startPeers(cleanup, [{ ...yearsLater(cleanup, stored), flags }]);
  const backups = recordedPath(stored.commit, "drive/backups");
  const backup = readFileSync(join(backups, `pi-controller-${stored.names["backup-id"]}.age`), "utf8");
  const all = new Map([...Object.entries(stored.names), ...names, ["backups", backups], ["backup", backup]]);
  return new Player(cleanup, { peers, names: all });
}

/** The peer's clock shows the same time after the recording, whatever today's date is. */
function yearsLater(cleanup: Cleanup, { at, program }: StoredData): PeerChoices {
  const sinceSeconds = (Date.now() - Date.parse(at)) / 1_000;
  const clock = new SettableClock(join(cleanup.temporaryDirectory(), "clock"), LATER_SECONDS - sinceSeconds);
  // The clock is never set again, and reading its file at every call would slow the peer down.
  return { env: { ...clock.env, FAKETIME_NO_CACHE: "0" }, ...(program && { program }) };
}
