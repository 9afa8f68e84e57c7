import { nextTurn } from "@pi-controller/runtime/turns";
import type { NodeId } from "@pi-controller/schema";
import type { DeviceCatalog, Namesakes } from "../catalog.ts";
import { MAX_BATCH_SAVES } from "../contract/index.ts";
import { infoOf } from "../device-info.ts";
import type { DeviceRecord, StoredProtection } from "../records.ts";

/** A new device that has passed its checks and holds its pins, but is not stored yet. */
export interface Admitted {
  readonly record: DeviceRecord;
  /** Inherited from a backup, or from the node that the device is moved from. */
  readonly protection: StoredProtection | undefined;
  readonly isMoved: boolean;
  /** Called once the device is stored. */
  readonly start: () => Promise<void>;
}

/** @param earlier the devices that the group has admitted so far */
type Admit = (earlier: readonly DeviceRecord[]) => Promise<Admitted>;

interface Member extends PromiseWithResolvers<DeviceRecord> {
  readonly admit: Admit;
}

interface SharedSteps {
  /** Runs the group after the node's earlier changes. */
  readonly enqueue: (work: () => Promise<void>) => Promise<void>;
  readonly store: (devices: readonly Admitted[]) => Promise<void>;
  readonly publish: () => Promise<void>;
}

/** New devices that share one write of the node's file and one publication (group commit). A group never waits for more members. */
export class CreationGroup {
  readonly #steps: SharedSteps;
  readonly #members: Member[] = [];
  #isClosed = false;

  constructor(steps: SharedSteps) {
    this.#steps = steps;
  }

  get isOpen(): boolean {
    return !this.#isClosed && this.#members.length < MAX_BATCH_SAVES;
  }

  /**
   * Adds a device to a group that is open. Resolves once the device is stored, started and published.
   *
   * @throws the error of its own `admit` or `start`, or that of a shared step
   */
  add(admit: Admit): Promise<DeviceRecord> {
    const member = { admit, ...Promise.withResolvers<DeviceRecord>() };
    this.#members.push(member);
    if (this.#members.length === 1)
      this.#steps
        .enqueue(() => this.#commit())
        .catch((error: unknown) => {
          this.#isClosed = true;
          for (const { reject } of this.#members) reject(error);
        });
    return member.promise;
  }

  async #commit(): Promise<void> {
    const admitted = new Map<Member, Admitted>();
    // This also takes the members that join while earlier ones reserve their pins.
    for (const member of this.#members) {
      const earlier = Array.from(admitted.values(), ({ record }) => record);
      await member.admit(earlier).then((device) => admitted.set(member, device), member.reject);
      if (member !== this.#members.at(-1)) await nextTurn();
    }
    this.#isClosed = true;
    if (admitted.size === 0) return;
    await this.#steps.store([...admitted.values()]);
    await Promise.all(Array.from(admitted, ([{ reject }, { start }]) => start().catch(reject)));
    await this.#steps.publish();
    for (const [{ resolve }, { record }] of admitted) resolve(record);
  }
}

export type Listing = Pick<DeviceCatalog, "all" | "entries">;

/** The catalog as it will be once a node has stored these devices, so that the members of a group are checked against each other. */
export function catalogWith(catalog: Listing, node: NodeId, records: readonly DeviceRecord[]): Listing {
  const added = records.map((record) => ({ node, record, info: infoOf(record, node) }));
  const all = (): Map<string, Namesakes> => {
    const index = new Map(catalog.all());
    for (const entry of added) index.set(entry.record.name, [entry, ...(index.get(entry.record.name) ?? [])]);
    return index;
  };
  return { all, entries: () => [...catalog.entries(), ...added] };
}
