import type { Documents } from "@pi-controller/document";
import type { Feature } from "@pi-controller/feature";
import type { Health, StorageProblem } from "@pi-controller/schema";
import type { Trust } from "@pi-controller/trust";
import type { OwnHost } from "../machine/host.ts";
import type { DiskRefusal } from "./storage.ts";

export type Phase = "starting" | "serving" | "stopping";

export interface HealthComponents {
  readonly documents: Pick<Documents, "status">;
  readonly trust: Pick<Trust, "clockStatus">;
  readonly host: Pick<OwnHost, "describe">;
  readonly features: readonly Pick<Feature, "healthChecks">[];
  /** Why nothing was written from the start on. */
  readonly disk: DiskRefusal | undefined;
}

/** Why what would have to last is refused; null when it is stored. */
export function storageProblem({ disk, documents }: HealthComponents): StorageProblem | null {
  const { refusal, isFull } = documents.status();
  return disk?.problem ?? (refusal === null ? null : isFull ? "full" : "failing");
}

/** Whether this peer does its work: for supervisors and load balancers. */
export function healthOf({ disk, documents, features, host, trust }: HealthComponents, phase: Phase): Health {
  const refusal = disk?.refusal.message ?? documents.status().refusal;
  const behind = trust.clockStatus();
  return {
    // A full disk is mended by the operator, not by a restart.
    live: true,
    ready: phase === "serving" && refusal === null,
    checks: [
      { name: "services", ok: phase === "serving", detail: phase },
      { name: "storage", ok: refusal === null, detail: refusal ?? "changes are saved" },
      // A wrong clock keeps nobody from working: what expires is judged by a better one.
      {
        name: "clock",
        ok: behind === null,
        detail: behind === null ? "not behind" : clockDetail(behind.behindByMs),
      },
      // A peer does all the rest without it.
      { name: "machine", ok: true, detail: host.describe() },
      ...features.flatMap(({ healthChecks }) => healthChecks?.() ?? []),
    ],
  };
}

function clockDetail(behindByMs: number): string {
  const seconds = Math.round(Math.abs(behindByMs) / 1_000);
  return `${seconds} s ${behindByMs > 0 ? "behind" : "ahead"}: set up a time server (timedatectl set-ntp true)`;
}
