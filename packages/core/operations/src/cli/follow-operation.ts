import { setTimeout as sleep } from "node:timers/promises";
import { exitCodes, interruptible, plainText, type Terminal, tolerateOutages } from "@pi-controller/cli-kit";
import { type OperationStepView, type OperationView, rollbackResults } from "../contract/index.ts";

const MAX_INTERVAL_MS = 500;
/** Polling adds at most this share to the time that an operation takes. */
const INTERVAL_SHARE = 0.02;
const BAR_CHARACTERS = 24;
/** A step that has said the same for this long is waiting for something. */
const STALLED_MS = 10_000;

interface FollowOptions {
  readonly terminal: Terminal;
  /** The final state that counts as success (default `done`). */
  readonly goal?: "done" | "cancelled";
  /** The time between polls at first, for a client that keeps its connection. It grows to the default of 500 ms. */
  readonly firstIntervalMs?: number;
  readonly onEnd?: (operation: OperationView) => Promise<void>;
}

/**
 * Shows the progress of an operation until it ends. Ctrl-C stops the display, but not the operation.
 *
 * @returns the exit code
 */
export async function followOperation(
  getOperation: (id: string) => Promise<OperationView>,
  started: OperationView,
  { firstIntervalMs = MAX_INTERVAL_MS, goal = "done", onEnd, terminal }: FollowOptions,
): Promise<number> {
  const startMs = performance.now();
  const printed = new Set<string>();
  const printWaits = waitPrinter(terminal);
  const get = tolerateOutages(() => getOperation(started.id), started);
  const poll = async () => {
    try {
      return await get();
    } catch (error) {
      clearLine(terminal);
      terminal.note(`The operation continues. To see it: pictl operations get ${started.id}\n`);
      throw error;
    }
  };
  const follow = async (signal: AbortSignal) => {
    for (let operation = started; ; operation = await poll()) {
      const ended = operation.steps.filter(
        ({ id, state }) => isOver(state) && !printed.has(`${id} ${state}`),
      );
      for (const { id, state, title } of ended) {
        printed.add(`${id} ${state}`);
        clearLine(terminal);
        terminal.note(`${marks[state] ?? " "} ${plainText(title)}\n`);
      }
      if (operation.endedAt !== null) {
        printEnd(operation, terminal);
        await onEnd?.(operation);
        return operation.state === goal ? exitCodes.done : exitCodes.failed;
      }
      printWaits(operation);
      if (terminal.isAnimated) terminal.note(`\r\u001b[K${progressLine(operation, terminal.columns)}`);
      const intervalMs = Math.max(firstIntervalMs, (performance.now() - startMs) * INTERVAL_SHARE);
      await sleep(Math.min(intervalMs, MAX_INTERVAL_MS), undefined, { signal });
    }
  };
  return interruptible(follow, () => {
    clearLine(terminal);
    terminal.note(`The operation continues. To cancel it: pictl operations cancel ${started.id}\n`);
  });
}

/** Prints in full what a step waits for, once. The progress line would cut that off, and a log file has no such line. */
function waitPrinter(terminal: Terminal): (operation: OperationView) => void {
  const latest = new Map<string, { readonly message: string; dueMs: number }>();
  return ({ steps }) => {
    for (const { id, message, state, title } of steps) {
      if (message === null || isOver(state)) continue;
      const seen = latest.get(id);
      if (seen?.message !== message) {
        latest.set(id, { message, dueMs: performance.now() + STALLED_MS });
      } else if (performance.now() >= seen.dueMs) {
        seen.dueMs = Number.POSITIVE_INFINITY;
        clearLine(terminal);
        terminal.note(`… ${plainText(`${title}: ${message}`)}\n`);
      }
    }
  };
}

const marks: Partial<Record<OperationStepView["state"], string>> = { done: "✓", failed: "✗", undone: "↶" };

function isOver(state: OperationStepView["state"]): boolean {
  return marks[state] !== undefined;
}

function printEnd({ problem, state, steps, title }: OperationView, terminal: Terminal): void {
  clearLine(terminal);
  if (state === "done") {
    terminal.note(`Done: ${plainText(title)}\n`);
    return;
  }
  const reason = problem === null ? plainText(title) : plainText(problem.message);
  terminal.note(`${state === "cancelled" ? "Cancelled" : "Failed"}: ${reason}\n`);
  if (problem?.advice) terminal.note(`${plainText(problem.advice)}\n`);
  for (const result of rollbackResults({ problem, state, steps })) terminal.note(`${plainText(result)}\n`);
}

function progressLine({ progress, state, steps }: OperationView, columns: number | undefined): string {
  const filled = Math.round(progress * BAR_CHARACTERS);
  const bar = "█".repeat(filled) + "░".repeat(BAR_CHARACTERS - filled);
  const now = steps.find((step) => step.state === "running" || step.state === "undoing");
  const text = now === undefined ? "" : [now.title, now.message].filter((part) => part !== null).join(": ");
  const prefix = state === "undoing" ? "Undoing  " : "";
  return plainText(`${bar} ${Math.floor(progress * 100)} %  ${prefix}${text}`).slice(0, (columns || 80) - 1);
}

function clearLine(terminal: Terminal): void {
  if (terminal.isAnimated) terminal.note("\r\u001b[K");
}
