import type { AppLogLine } from "@pi-controller/apps/contract";

export const MAX_LINES = 1_000;

/** The lines that have been read, oldest first, and the cursor that continues after them. */
export interface AppLog {
  readonly items: readonly AppLogLine[];
  readonly cursor: string;
  readonly unreachable: readonly string[];
}

export function withPage(log: AppLog | null, page: AppLog): AppLog {
  return { ...page, items: [...(log?.items ?? []), ...page.items].slice(-MAX_LINES) };
}

/** The colours and cursor movements that programs write for a terminal. */
const ESCAPE_SEQUENCE = new RegExp(`${String.fromCharCode(27)}\\[[0-?]*[ -/]*[@-~]`, "g");

interface LogFormat {
  readonly timeOf: (timestamp: string) => string;
  /** Undefined leaves out each line's node. */
  readonly nameOf?: ((node: string) => string) | undefined;
}

/** The log as plain text, with each line's time and service. */
export function logText(items: readonly AppLogLine[], { nameOf, timeOf }: LogFormat): string {
  return items
    .map(({ at, node, service, text }) => {
      const source = nameOf === undefined ? service : `${nameOf(node)}/${service}`;
      return `${timeOf(at)} ${source} | ${text.replaceAll(ESCAPE_SEQUENCE, "").trimEnd()}`;
    })
    .join("\n");
}
