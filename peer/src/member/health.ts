import type { Documents } from "@pi-controller/document";
import type { Health, StorageProblem } from "@pi-controller/schema";
import type { Trust } from "@pi-controller/trust";
import type { OwnHost } from "../machine/host.ts";
import type { DiskRefusal } from "./stage.ts";

/** Whether this peer does its work: for supervisors and load balancers. */
export class PeerHealth {
  readonly #documents: Pick<Documents, "status">;
  readonly #trust: Pick<Trust, "clockStatus">;
  readonly #host: Pick<OwnHost, "describe">;
  readonly #disk: DiskRefusal | undefined;
  #phase: "starting" | "serving" | "stopping" = "starting";

  constructor(components: {
    readonly documents: Pick<Documents, "status">;
    readonly trust: Pick<Trust, "clockStatus">;
    readonly host: Pick<OwnHost, "describe">;
    /** Why nothing was written from the start on. */
    readonly disk: DiskRefusal | undefined;
  }) {
    this.#documents = components.documents;
    this.#trust = components.trust;
    this.#host = components.host;
    this.#disk = components.disk;
  }

  started(): void {
    this.#phase = "serving";
  }

  /** @returns whether the peer was serving until now */
  stopping(): boolean {
    const serving = this.#phase === "serving";
    this.#phase = "stopping";
    return serving;
  }

  /** Why what would have to last is refused; null when it is stored. */
  storageProblem(): StorageProblem | null {
    const { refusal, isFull } = this.#documents.status();
    return this.#disk?.problem ?? (refusal === null ? null : isFull ? "full" : "failing");
  }

  check(): Health {
    const refusal = this.#disk?.refusal.message ?? this.#documents.status().refusal;
    const behind = this.#trust.clockStatus();
    const serving = this.#phase === "serving";
    return {
      // A full disk is mended by the operator, not by a restart.
      live: true,
      ready: serving && refusal === null,
      checks: [
        { name: "services", ok: serving, detail: this.#phase },
        { name: "storage", ok: refusal === null, detail: refusal ?? "changes are saved" },
        // A wrong clock keeps nobody from working: what expires is judged by a better one.
        {
          name: "clock",
          ok: behind === null,
          detail: behind === null ? "not behind" : clockDetail(behind.behindByMs),
        },
        // A peer does all the rest without it.
        { name: "machine", ok: true, detail: this.#host.describe() },
      ],
    };
  }
}

function clockDetail(behindByMs: number): string {
  const seconds = Math.round(Math.abs(behindByMs) / 1_000);
  return `${seconds} s ${behindByMs > 0 ? "behind" : "ahead"}: set up a time server (timedatectl set-ntp true)`;
}
