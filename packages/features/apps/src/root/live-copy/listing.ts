// Lists a part's entries. Their paths are relative and in Latin-1, because file names need not be valid UTF-8.
import { hash } from "node:crypto";
import { dirname } from "node:path";
import { escapeGlob, type Part } from "../app-data.ts";
import { withProgram } from "./programs.ts";

/** Smaller files are sent again whole when they change. */
const LARGE_BYTES = 16 * 1_024 ** 2;

export interface Entry {
  readonly kind: "folder" | "large" | "other";
  /** The device, inode, size and times. Programs cannot set the ctime, and it is only compared for equality, so clocks may be wrong. */
  readonly stamp: string;
  readonly isLinked: boolean;
}

export interface Listing {
  /** Folders come before their contents. The part itself is `.`. */
  readonly entries: Map<string, Entry>;
  /** Covers names, types, and files' sizes and times, in any order. */
  readonly digest: string;
  /** Whether the file system seems to count whole seconds. */
  readonly isCoarse: boolean;
}

export const inodeOf = ({ stamp }: Entry): string => stamp.slice(0, stamp.indexOf(" "));
/** In seconds, without trailing zeros. */
export const ctimeOf = ({ stamp }: Entry): string => (stamp.split(" ")[2] ?? "").replace(/\.?0*$/, "");
export const pathIn = (folder: string, path: string): Buffer =>
  Buffer.concat([Buffer.from(folder), Buffer.from(path === "." ? "" : `/${path}`, "latin1")]);

/** Leaves out sockets, as tar does. @throws Error if something cannot be read */
export async function list({ excluded = [], path: folder }: Part, isLive = false): Promise<Listing> {
  const skipped = excluded.flatMap((each) => ["-path", escapeGlob(`./${each}`), "-prune", "-o"]);
  const format = "%y %D:%i %n %s %b %C@ %T@ %P\\0";
  const entries = new Map<string, Entry>();
  let [digest, isCoarse, rest] = [0n, true, ""];
  const add = (line: string): void => {
    const [type, inode, links, size, blocks, changed = "", modified = "", ...words] = line.split(" ");
    const path = words.join(" ") || ".";
    // Only tar can skip holes without reading them.
    const isLarge = type === "f" && Number(size) >= LARGE_BYTES && Number(blocks) * 512 > Number(size) / 2;
    entries.set(path, {
      kind: type === "d" ? "folder" : isLarge ? "large" : "other",
      stamp: [inode, size, changed, modified].join(" "),
      isLinked: type !== "d" && links !== "1",
    });
    isCoarse &&= /\.0+$/.test(changed);
    const content = type === "f" ? `${size} ${portableTime(modified)}` : "";
    digest ^= BigInt(`0x${hash("sha256", `${type} ${content} ${path}`)}`);
  };
  const command = ["find", ".", ...skipped, "!", "-type", "s", "-printf", format] as const;
  await withProgram({ command, folder, isLive }, async ({ stdout }) => {
    for await (const chunk of stdout.setEncoding("latin1") as AsyncIterable<string>) {
      const lines = (rest + chunk).split("\0");
      rest = lines.pop() ?? "";
      for (const line of lines) add(line);
    }
  });
  return { entries, digest: digest.toString(16), isCoarse };
}

/** Every file system can store times from 1981 to 2038, in steps of two seconds. */
function portableTime(seconds: string): number {
  return Math.floor(Math.min(Math.max(Number.parseInt(seconds, 10), 3.5e8), 2 ** 31 - 1) / 2);
}

/** The entries that the first pass has not put in place as they are now, and the folders that lead to them. */
export function changedPaths(before: Listing["entries"], now: Listing["entries"]): ReadonlySet<string> {
  const changed = new Set(["."]);
  const mark = (path: string): void => {
    for (let each = path; !changed.has(each); each = dirname(each)) changed.add(each);
  };
  for (const [path, { kind, stamp }] of now)
    if (kind === "large" || before.get(path)?.stamp !== stamp) mark(path);
  for (const [path, { kind }] of before) if (now.get(path)?.kind !== kind) mark(path);
  return changed;
}
