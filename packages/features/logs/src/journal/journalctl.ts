import { spawn } from "node:child_process";
import { access, constants, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { errorCode } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { KERNEL_UNIT } from "../contract/index.ts";
import { toJournaldCursor } from "./cursor.ts";
import { ExportParser } from "./export-parser.ts";
import { RECORD_FIELDS, recordOf } from "./exported-record.ts";
import type { Journal, JournalRecord, JournalScan } from "./journal.ts";

const SYSTEM_DIRECTORIES = ["/run/log/journal", "/var/log/journal"];
const NO_JOURNAL =
  "This node has no systemd journal, as is usual in a container. The peer's own log is still available";
const NO_ACCESS =
  "The peer is not allowed to read this node's journal. It must be in the systemd-journal group";
const MAX_COMPLAINT_CHARACTERS = 500;
/** Room for about 20,000 units. */
const MAX_UNITS_CHARACTERS = 1_000_000;

/**
 * The journal as `journalctl` shows it.
 *
 * @param directory replaces `/var/log/journal` and `/run/log/journal`
 */
export function journalctl(directory?: string): Journal {
  async function* run(args: readonly string[], signal: AbortSignal): AsyncGenerator<Buffer> {
    await checkAccess(directory === undefined ? SYSTEM_DIRECTORIES : [directory]);
    yield* outputOf([...(directory === undefined ? [] : [`--directory=${directory}`]), ...args], signal);
  }

  /** Includes the record at the cursor. */
  async function* records(scan: JournalScan, signal: AbortSignal): AsyncGenerator<JournalRecord[]> {
    const parser = new ExportParser();
    const args = scanArguments(scan);
    // `--merge` also opens the journals that this machine keeps for others.
    if (args.includes("--merge") && directory === undefined) {
      args.push(`_MACHINE_ID=${(await readFile("/etc/machine-id", "latin1")).trim()}`);
    }
    for await (const chunk of run(args, signal)) yield parser.push(chunk).map(recordOf);
  }

  return {
    async *scan(scan, signal) {
      for await (const batch of records(scan, signal)) {
        // Not `--after-cursor`, which can skip a record if the one at the cursor is gone or filtered out.
        const others = batch.filter((record) => record.cursor !== scan.cursor);
        if (others.length > 0) yield others;
      }
    },

    async has(cursor, signal) {
      for await (const [first] of records({ direction: "forward", cursor }, signal)) {
        if (first !== undefined) return first.cursor === cursor;
      }
      return false;
    },

    async units(signal) {
      let text = "";
      for await (const chunk of run(["--field=_SYSTEMD_UNIT"], signal)) {
        text += chunk.toString("latin1");
        if (text.length > MAX_UNITS_CHARACTERS) break;
      }
      return text.split("\n").slice(0, -1);
    },
  };
}

/** Each value is joined to its flag, so that none can be taken for a flag itself. */
function scanArguments({ boot, cursor, direction, priority, unit, untilMs }: JournalScan): string[] {
  const args = ["--output=export", `--output-fields=${RECORD_FIELDS.join(",")}`, `--boot=${boot ?? "all"}`];
  if (direction === "backward") args.push("--reverse");
  // Without `--merge`, systemd 252 follows only the boot that /proc names. In a container, the service sees the host's there.
  if (direction === "follow") args.push("--follow", "--no-tail", "--merge");
  if (cursor !== undefined) args.push(`--cursor=${toJournaldCursor(cursor)}`);
  else if (untilMs !== undefined) args.push(`--until=@${Math.max(Math.floor(untilMs / 1_000), 0) + 1}`);
  if (priority !== undefined) args.push(`--priority=${priority}`);
  if (unit !== undefined) args.push(unit === KERNEL_UNIT ? "_TRANSPORT=kernel" : `--unit=${unit}`);
  return args;
}

/** `journalctl` succeeds with no output both without a journal and with access to only part of it. */
async function checkAccess(directories: readonly string[]): Promise<void> {
  let isDenied = false;
  for (const directory of directories) {
    for (const machine of await readdir(directory).catch(() => [])) {
      try {
        await access(join(directory, machine, "system.journal"), constants.R_OK);
        return;
      } catch (error) {
        isDenied ||= errorCode(error) === "EACCES";
      }
    }
  }
  throw new MeshError("FAILED_PRECONDITION", isDenied ? NO_ACCESS : NO_JOURNAL);
}

/** Runs `journalctl`. The pipe holds it back while its output is not taken, and it has exited when the iteration ends. */
async function* outputOf(args: readonly string[], signal: AbortSignal): AsyncGenerator<Buffer> {
  signal.throwIfAborted();
  const child = spawn("journalctl", ["--no-pager", ...args], {
    env: { PATH: process.env["PATH"], LC_ALL: "C.UTF-8" },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let complaint = "";
  const closed = new Promise<number | null>((resolve) => child.once("close", resolve));
  child.on("error", (error) => {
    complaint = errorCode(error) === "ENOENT" ? "it is not installed" : error.message;
  });
  child.stderr.on("data", (chunk: Buffer) => {
    complaint = (complaint + chunk.toString()).slice(-MAX_COMPLAINT_CHARACTERS);
  });
  const kill = () => child.kill("SIGKILL");
  signal.addEventListener("abort", kill);
  try {
    yield* child.stdout as AsyncIterable<Buffer>;
    const code = await closed;
    signal.throwIfAborted();
    if (code !== 0) {
      const reason = complaint.trim().split("\n").at(-1) || "it was stopped";
      throw new MeshError("FAILED_PRECONDITION", `journalctl failed: ${reason}`);
    }
  } finally {
    signal.removeEventListener("abort", kill);
    kill();
    await closed;
  }
}
