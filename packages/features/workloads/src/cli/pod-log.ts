import { setTimeout as sleep } from "node:timers/promises";
import { type Caller, type Display, interruptible, plainText, tolerateOutages } from "@pi-controller/cli-kit";
import type * as z from "zod";
import { MAX_POD_LOG_LINES, type PodLog, type PodLogLine, readPodLog } from "../contract/index.ts";

const POLL_INTERVAL_MS = 1_000;

/** The lines as the container wrote them. Tabs stay, and other control characters do not reach the terminal. */
export function logText(lines: readonly PodLogLine[]): string {
  return lines.map(({ text }) => `${text.split("\t").map(plainText).join("\t")}\n`).join("");
}

/** Says whose log it is, unless the user named the pod exactly. */
export function chosenPodNote({ matches, pod }: PodLog): string | null {
  if (matches.length === 0) return null;
  const others = matches.filter((name) => name !== pod);
  return `This is the log of pod ${pod}${others.length === 0 ? "" : `. Other replicas: ${others.join(", ")}`}`;
}

/** Prints a log, and then its new lines until Ctrl-C. @throws MeshError, such as NOT_FOUND once the pod is gone */
export async function followLog(
  client: Caller,
  input: z.input<typeof readPodLog.input>,
  { format, terminal }: Display,
): Promise<number> {
  const print = ({ items, missed }: PodLog) => {
    if (missed) terminal.note("Some lines were skipped, because the log is growing too fast\n");
    terminal.print(
      format === "json" ? items.map((line) => `${JSON.stringify(line)}\n`).join("") : logText(items),
    );
  };
  let page = await client.call(readPodLog, input);
  const note = chosenPodNote(page);
  if (note !== null) terminal.note(`${plainText(note)}\n`);
  print(page);
  const { container, pod } = page;
  const next = tolerateOutages(
    () =>
      client.call(readPodLog, {
        ...input,
        pod,
        container,
        after: page.cursor ?? undefined,
        limit: MAX_POD_LOG_LINES,
      }),
    page,
  );
  return interruptible(async (signal) => {
    for (;;) {
      await sleep(POLL_INTERVAL_MS, undefined, { signal });
      const latest = await next();
      // During an outage, `next` returns the previous page.
      if (latest !== page) print(latest);
      page = latest;
    }
  });
}
