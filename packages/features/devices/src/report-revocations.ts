import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { type StateFormat, type StateMap, stateMap } from "@pi-controller/feature/state";
import { ownCopyIn, VersionedCollection } from "@pi-controller/feature/versioned-collection";
import type { CallContext } from "@pi-controller/procedures";
import type { DevicesContext } from "./ports.ts";
import { type DeviceRecord, type Revocation, revocationSchema, revocationsCollection } from "./records.ts";

export const revocationsFormat: StateFormat<Revocation, StateMap<Revocation>> = stateMap(revocationSchema);

interface Keys {
  /** A sensor's keys, according to the nodes' documents. */
  readonly published: (device: string) => readonly { readonly createdAt: string }[];
  readonly eraseRevoked: () => Promise<void>;
}

/** Which report URLs are revoked. Every node keeps these records, because a sensor can move to any of them. */
export class Revocations {
  readonly records: VersionedCollection<Revocation>;
  readonly #file: StateMap<Revocation>;
  readonly #now: () => number;

  constructor(context: DevicesContext, keys: Keys) {
    this.#now = context.now;
    this.#file = context.state.open("revocations", revocationsFormat);
    this.records = new VersionedCollection<Revocation>(context, {
      kind: "report-url-revocation",
      collection: revocationsCollection,
      copy: ownCopyIn(this.#file),
      digestOf: ({ device, name, savedAt, version }) =>
        hash("sha256", canonicalJson({ kind: "report URL revocation", device, name, savedAt, version })),
      keyOf: ({ device }) => device,
      rightsOf: ({ name }) => [{ verb: "update", resource: "devices", name }],
      describe: ({ name }) => `Revocation of the report URL of ${name}`,
      // Until a revocation is carried out, a theft has to put it up for review.
      isDeletion: ({ device, version }) =>
        !keys.published(device).some(({ createdAt }) => Date.parse(createdAt) <= version),
      removerOf: () => undefined,
      conflicts: { isExempt: () => true, contentOf: () => ({}), pageOf: () => "devices" },
      onReconciled: keys.eraseRevoked,
    });
  }

  async start(): Promise<void> {
    await this.#file.load();
    await this.records.adopt();
    await this.records.start();
  }

  latest(device: string): Revocation | undefined {
    return this.#file.get(device);
  }

  covering(key: { readonly device: string; readonly createdAt: string }): Revocation | undefined {
    const latest = this.latest(key.device);
    return latest !== undefined && Date.parse(key.createdAt) <= latest.version ? latest : undefined;
  }

  /** Revokes a sensor's keys that were created up to a Unix time. @throws MeshError as `VersionedCollection.sign` */
  async add(
    { id, name }: Pick<DeviceRecord, "id" | "name">,
    upToMs: number,
    call: CallContext,
  ): Promise<void> {
    const savedAt = new Date(this.#now()).toISOString();
    const record = await this.records.sign({ device: id, name, savedAt, version: Math.floor(upToMs) }, call);
    call.beginChange?.();
    await this.records.keep(record);
    await this.records.publish(id);
  }
}
