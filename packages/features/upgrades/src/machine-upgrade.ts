import { type StepContext, StepFailure } from "@pi-controller/operations";
import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { LastUpgrade } from "./contract/machine-state.ts";

/** An upgrade that a machine performs by itself, while a step monitors it. */
export interface MachineUpgrade {
  /** The machine's latest upgrade, from any operation. */
  last(): Promise<LastUpgrade | null>;
  begin(context: StepContext): Promise<unknown>;
  /** Starts the trial of a prepared upgrade, if that is a separate step. */
  tryReady?(operation: string): Promise<unknown>;
  goBack(operation: string): Promise<unknown>;
  /** The messages for users. */
  readonly words: {
    readonly begin: string;
    readonly goBack: (upgrade: LastUpgrade) => string;
    readonly failed: (upgrade: LastUpgrade) => string;
    readonly advice: string;
  };
  /** If nothing restarts, as on a simulated machine, this process has to pass the health check itself. */
  readonly watch: { follow(): void };
  readonly clock: Clock;
}

const LOOK_EVERY_MS = 1_000;
const stages = {
  installing: ["Installing", 0.3],
  ready: ["Ready to restart", 0.5],
  restarting: ["Restarting", 0.6],
  trying: ["Checking that the new version works", 0.7],
  returning: ["The new version failed; rolling back", 0.7],
} as const;

/** @returns null if the operation has not begun an upgrade */
export async function upgradeOf(
  { last }: Pick<MachineUpgrade, "last">,
  operation: string,
): Promise<LastUpgrade | null> {
  const upgrade = await last();
  return upgrade?.id === operation ? upgrade : null;
}

/** Runs until the new version is committed. The upgrade ends this process, and the next one resumes the step. */
export async function runUpgrade(
  machine: MachineUpgrade,
  context: StepContext,
  { onlyPrepare = false } = {},
): Promise<void> {
  const { clock, watch, words } = machine;
  for (;;) {
    const upgrade = await upgradeOf(machine, context.operation);
    if (upgrade?.stage === "kept") return;
    if (upgrade?.stage === "returned") throw new StepFailure(words.failed(upgrade), { advice: words.advice });
    if (upgrade === null) {
      context.report(words.begin, 0.1);
      await explained(() => machine.begin(context));
    } else {
      const [message, progress] = stages[upgrade.stage];
      context.report(message, progress);
      if (upgrade.stage === "ready") {
        if (onlyPrepare) return;
        await machine.tryReady?.(context.operation);
      }
    }
    watch.follow();
    await sleep(clock, LOOK_EVERY_MS, context.signal);
  }
}

/** Rolls back, even from a committed version, since that may have failed on another node. */
export async function rollBackUpgrade(
  machine: MachineUpgrade,
  { operation, report, signal }: StepContext,
): Promise<void> {
  for (;;) {
    const upgrade = await upgradeOf(machine, operation);
    if (upgrade === null || upgrade.stage === "returned") return;
    report(machine.words.goBack(upgrade));
    await explained(() => machine.goBack(operation));
    await sleep(machine.clock, LOOK_EVERY_MS, signal);
  }
}

/** @throws StepFailure for an error that a user can fix */
export async function explained(work: () => Promise<unknown>): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (!(error instanceof MeshError) || error.code === "CANCELLED" || error.code === "INTERNAL") throw error;
    const advice = "Nothing was changed on this node. Fix the problem, then try again";
    throw new StepFailure(
      error.message,
      { advice, retryable: error.code === "UNAVAILABLE" },
      { cause: error },
    );
  }
}
