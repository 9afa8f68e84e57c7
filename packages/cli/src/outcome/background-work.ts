import { setTimeout as sleep } from "node:timers/promises";
import { createBackup, listBackups } from "@pi-controller/backups/contract";
import type { Client } from "@pi-controller/client";
import { downloadRelease, importRelease, listReleases } from "@pi-controller/clusters/contract";
import { getReservation, reservePin } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import { listUpgrades, sharePackage } from "@pi-controller/upgrades/contract";
import type * as z from "zod";
import { interruptible } from "../interruptible.ts";
import { patient } from "../patient.ts";
import type { Terminal } from "../terminal.ts";

const EVERY_MS = 500;

/** Work that continues after its procedure has answered, and is not an operation. */
interface BackgroundWork<Output = unknown> {
  /** Completes "Waiting for ...". */
  readonly what: string;
  /** Undefined while the work runs; else the answer as it is now. @throws MeshError when the work has failed or is lost */
  poll(client: Pick<Client, "call">, started: Output): Promise<{ readonly output: Output } | undefined>;
}

const transfers: BackgroundWork<z.infer<typeof importRelease.output>> = {
  what: "the files",
  async poll(client, started) {
    const list = await client.call(listReleases, {});
    const now = started.transfers.map((begun) => {
      const isSame = ({ fileName, version }: Pick<typeof begun, "fileName" | "version">) =>
        fileName === begun.fileName && version === begun.version;
      const transfer = list.transfers.find(isSame);
      if (transfer !== undefined) return transfer;
      // The node keeps transfers in memory, and only the latest ones.
      if (list.items.some(isSame)) return { ...begun, state: "done" as const };
      return { ...begun, state: "failed" as const, reason: "The transfer was lost; did the node restart?" };
    });
    const isOver = now.every(({ state }) => state === "done" || state === "failed");
    return isOver ? { output: { transfers: now } } : undefined;
  },
};

const trialRestore: BackgroundWork<z.infer<typeof createBackup.output>> = {
  what: "the trial restore",
  async poll(client, started) {
    if (started.trial.state !== "running") return { output: started };
    const backup = (await client.call(listBackups, {})).items.find(({ id }) => id === started.id);
    if (backup === undefined)
      throw new MeshError("ABORTED", "The backup was deleted before its trial restore ended");
    return backup.trial.state === "running" ? undefined : { output: backup };
  },
};

const packing: BackgroundWork<null> = {
  what: "the node to pack its version",
  async poll(client) {
    const { sharing } = await client.call(listUpgrades, {});
    if (sharing?.state === "failed")
      throw new MeshError("INTERNAL", `The version was not shared: ${sharing.reason}`);
    return sharing === null ? { output: null } : undefined;
  },
};

const queue: BackgroundWork<z.infer<typeof reservePin.output>> = {
  what: "the pin",
  async poll(client, started) {
    if (started.state !== "waiting") return { output: started };
    const reservation = await client.call(getReservation, { id: started.id }).catch((error: unknown) => {
      if (!(error instanceof MeshError) || error.code !== "NOT_FOUND") throw error;
      throw new MeshError(
        "ABORTED",
        `${started.resource} of ${started.nodeName} did not become free in time`,
      );
    });
    return reservation.state === "waiting" ? undefined : { output: reservation };
  },
};

export const backgroundWork: ReadonlyMap<string, BackgroundWork> = new Map<string, BackgroundWork>([
  [downloadRelease.name, transfers],
  [importRelease.name, transfers],
  [createBackup.name, trialRestore],
  [sharePackage.name, packing],
  [reservePin.name, queue],
]);

/**
 * Waits until the work has ended. Ctrl-C ends only the waiting.
 *
 * @param onEnd gets the final answer, and returns the exit code
 */
export function awaitWork(
  work: BackgroundWork,
  {
    client,
    output,
    terminal,
  }: { readonly client: Pick<Client, "call">; readonly output: unknown; readonly terminal: Terminal },
  onEnd: (output: unknown) => Promise<number>,
): Promise<number> {
  const poll = patient(async () => ({ ended: await work.poll(client, output) }), { ended: undefined });
  const wait = async (signal: AbortSignal) => {
    let { ended } = await poll();
    if (ended === undefined) terminal.note(`Waiting for ${work.what} ...\n`);
    while (ended === undefined) {
      await sleep(EVERY_MS, undefined, { signal });
      ({ ended } = await poll());
    }
    return onEnd(ended.output);
  };
  return interruptible(wait, () => terminal.note("Stopped waiting. The work continues on the node.\n"));
}
