import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client, EventFilter } from "@pi-controller/client";
import { showLog } from "@pi-controller/logs/contract";
import { watchPins } from "@pi-controller/pins/contract";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { GpioStreamQuery, MeshEvent } from "@pi-controller/schema";
import { allPages } from "./all-pages.ts";
import { interruptible } from "./interruptible.ts";
import { showLogs } from "./logs/show-logs.ts";
import { eventLine } from "./output/cells.ts";
import { type Format, outputText } from "./output/show.ts";
import { patient } from "./patient.ts";
import type { Terminal } from "./terminal.ts";
import { UsageError } from "./usage-error.ts";

const EVERY_MS = 2_000;

export interface Watching {
  readonly procedure: ProcedureDefinition;
  readonly input: Readonly<Record<string, unknown>>;
  readonly call: () => Promise<unknown>;
  readonly format: Format | undefined;
  readonly terminal: Terminal;
}

/**
 * Goes on showing what a procedure answers with, until Ctrl-C: events as they happen, all else whenever it has changed.
 *
 * @returns the exit code
 * @throws UsageError for what does not only read
 */
export function watch(
  client: Pick<Client, "call" | "events" | "gpio" | "nodes">,
  watching: Watching,
): Promise<number> {
  const { call, format, input, procedure, terminal } = watching;
  if (procedure.effect !== "read") throw new UsageError("--watch is for commands that only read");
  if (procedure.name === "events.list") return followEvents(client, input, watching);
  if (procedure.name === showLog.name) {
    const { id, ...query } = input;
    const nodes = [{ id: String(id), name: String(id) }];
    return showLogs(client, { nodes, query, isFollowed: true, format }, terminal);
  }
  if (procedure.name === watchPins.name) return followPins(client, input, watching);
  const look = patient(call);
  return interruptible(async (signal) => {
    for (let shown = ""; ; await sleep(EVERY_MS, undefined, { signal })) {
      const text = await outputText(procedure, await look(), { format, columns: terminal.columns });
      if (text === shown) continue;
      // On a terminal the new state takes the place of the old one.
      if (terminal.columns !== undefined) terminal.print("\u001b[H\u001b[2J");
      terminal.print(text);
      shown = text;
    }
  });
}

async function followEvents(
  client: Pick<Client, "events" | "nodes">,
  filter: EventFilter,
  watching: Watching,
): Promise<number> {
  const print = await printer(client, watching);
  const { correlationId, node, type } = filter;
  const given = Object.entries({ correlationId, node, type }).filter(([, value]) => value !== undefined);
  return untilInterrupted((onStatus) =>
    client.events.stream({
      filter: Object.fromEntries(given),
      onEvent: (event) => print(event, event.data),
      onStatus,
      onGap: () => watching.terminal.note("Some events were left out\n"),
    }),
  );
}

async function followPins(
  client: Pick<Client, "gpio" | "nodes">,
  query: GpioStreamQuery,
  watching: Watching,
): Promise<number> {
  const print = await printer(client, watching);
  const { terminal } = watching;
  return untilInterrupted((onStatus) =>
    client.gpio.follow(query, {
      onChanges(changes, coalesced) {
        if (coalesced > 0) terminal.note(`${coalesced} changes were left out\n`);
        for (const change of changes) {
          const { type: _, node: __, timestamp: ___, ...data } = change;
          print(change, data);
        }
      },
      onInterruption: (isInterrupted, reason) =>
        terminal.note(isInterrupted ? `${reason}\n` : "It answers again\n"),
      onStatus,
    }),
  );
}

type Happening = Pick<MeshEvent, "node" | "timestamp" | "type">;

/** Prints what happens, each in one line: as people read it, or as JSON. */
async function printer(
  client: Pick<Client, "nodes">,
  { format, terminal }: Pick<Watching, "format" | "terminal">,
): Promise<(happening: Happening, data: MeshEvent["data"]) => void> {
  const { items } = await allPages((page) => client.nodes.list(page));
  const names = new Map(items.map(({ id, name }) => [id, name]));
  return (happening, data) => {
    const isText = format === undefined || format === "table" || format === "wide";
    const line = isText ? eventLine({ ...happening, data }, names) : JSON.stringify(happening);
    terminal.print(`${line}\n`);
  };
}

/** Follows a stream until Ctrl-C. @throws what it is closed with */
function untilInterrupted(
  open: (onStatus: (status: { readonly state: string; readonly error?: unknown }) => void) => {
    close(): void;
  },
): Promise<number> {
  return interruptible(async (signal) => {
    const { promise, reject } = Promise.withResolvers<number>();
    const stream = open(({ state, error }) => {
      if (state === "closed" && error !== undefined) reject(error);
    });
    try {
      return await Promise.race([promise, once(signal, "abort").then(() => Promise.reject(signal.reason))]);
    } finally {
      stream.close();
    }
  });
}
