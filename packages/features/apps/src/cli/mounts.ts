import { type CommandEntry, command, UsageError } from "@pi-controller/cli-kit";
import { formatDiskBytes } from "@pi-controller/schema";
import { type AppMount, acceptAppLoss, listAppMounts, MOUNT_USES, type MountUse } from "../contract/index.ts";
import { SLOW_CALL } from "./operation.ts";

const CHOICE_HINT = "--mount SOURCE=backup,rollback,move (any of these), or =leave";

const usesText = ({ isChosen, uses }: AppMount): string =>
  `${uses.join(", ") || "leave"}${isChosen ? " (chosen)" : ""}`;
const usersText = ({ users }: AppMount): string => users.map(({ name }) => name).join(", ");

function sizeText({ bytes, exists, path, problem }: AppMount): string {
  if (problem !== null) return "missing";
  if (!exists && path !== null) return "new";
  return bytes === null ? "not measured" : formatDiskBytes(bytes);
}

/** Parses the value of `--mount`. @throws UsageError */
export function parseChoice(text: string): [string, MountUse[] | null] {
  // Shells complete a folder's name with a slash.
  const [, source = "", choice = ""] = /^(.+?)\/*=([^=]+)$/.exec(text) ?? [];
  if (choice === "default") return [source, null];
  if (choice === "leave" || choice === "all") return [source, choice === "all" ? [...MOUNT_USES] : []];
  const words = new Set(choice.split(","));
  const uses = MOUNT_USES.filter((use) => words.has(use));
  if (uses.length === words.size) return [source, uses];
  throw new UsageError(
    `--mount must be SOURCE= and then any of backup,rollback,move, or else all, leave or default; not “${text}”`,
  );
}

/** The data in a plan. An app that has only its own files gets no list. */
export function mountLines(mounts: readonly AppMount[]): string[] {
  if (mounts.every(({ source }) => source === ".")) return [];
  const widthOf = (text: (mount: AppMount) => string): number =>
    Math.max(...mounts.map((mount) => text(mount).length));
  const placeText = (mount: AppMount): string =>
    mount.disk === null
      ? sizeText(mount)
      : `${sizeText(mount)} on ${mount.disk.mountPoint} (${formatDiskBytes(mount.disk.freeBytes)} free)`;
  const [sourceWidth, placeWidth] = [widthOf(({ source }) => source), widthOf(placeText)];
  const lines = mounts.map((mount) => {
    const shared = mount.users.length > 0 ? `; also used by ${usersText(mount)}` : "";
    return `    ${mount.source.padEnd(sourceWidth)}  ${placeText(mount).padEnd(placeWidth)}  ${usesText(mount)}${shared}`;
  });
  return ["  Data", ...lines, `    To choose: ${CHOICE_HINT}`];
}

export const mountCommands: readonly CommandEntry[] = [
  command(listAppMounts, {
    ...SLOW_CALL,
    rows: ({ items }) => items,
    columns: [
      { title: "Mount", of: ({ source }) => source },
      { title: "Node", of: ({ node }) => node },
      { title: "Disk", of: ({ disk }) => disk?.mountPoint },
      { title: "Free", of: ({ disk }) => disk && formatDiskBytes(disk.freeBytes) },
      { title: "Size", of: sizeText },
      { title: "Uses", of: usesText },
      { title: "Reason", isOptional: true, of: ({ reason }) => reason },
      { title: "Also used by", isOptional: true, of: (mount) => usersText(mount) || null },
      { title: "Path", of: ({ path }) => path },
    ],
    note: ({ items }) =>
      items.find(({ problem }) => problem !== null)?.problem?.message ??
      `To choose: pictl apps up --name NAME ${CHOICE_HINT}`,
  }),
  command(acceptAppLoss, {
    ...SLOW_CALL,
    rows: ({ sources }) => sources.map((source) => ({ source })),
    columns: [{ title: "Goes on without the data in", of: ({ source }) => source }],
    plan: async (_client, { name }) =>
      `Let ${name} run without its missing data. If a disk is missing, the app writes to the folder below its mount point instead. Backups resume too.\n`,
  }),
];
