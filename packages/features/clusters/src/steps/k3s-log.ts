import { reasonLines } from "@pi-controller/hosts/k3s";
import { MeshError } from "@pi-controller/schema";
import type { ClustersComponents } from "../ports.ts";

/** K3s logs errors during every normal start, so its log is quoted only after this long. It is then read again as often. */
const READ_EVERY_MS = 20_000;
const READ_LINES = 50;
/** Three lines leave room for the rest of a step's message. */
const LINE_LENGTH = 220;

/** Puts lines of K3s' log on one line, without the timestamps that make each repetition look new. */
export function quoteLog(lines: readonly string[]): string {
  const messages = lines.map((line) => (/ msg="(.*)"/.exec(line)?.[1] ?? line).slice(0, LINE_LENGTH));
  return [...new Set(messages)].join(" | ");
}

/** Creates a function that adds the end of K3s' log to the reason for a long wait. The root helper redacts the tokens. */
export function logQuoter({
  clock,
  host,
}: Pick<ClustersComponents, "clock" | "host">): (reason: string) => Promise<string> {
  let readMs = clock.monotonic();
  let quote = "";
  return async (reason) => {
    if (clock.monotonic() - readMs >= READ_EVERY_MS) {
      readMs = clock.monotonic();
      try {
        const { lines } = await host.readLog({ service: "k3s", lines: READ_LINES, after: null });
        quote = quoteLog(reasonLines(lines.map(({ text }) => text).join("\n")));
      } catch (error) {
        // The wait does not depend on the log.
        if (!(error instanceof MeshError)) throw error;
      }
    }
    return quote === "" ? reason : `${reason}. The log of K3s ends with: ${quote}`;
  };
}
