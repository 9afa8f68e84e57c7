import type { SignedRecord } from "@pi-controller/feature";
import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { defineResource } from "@pi-controller/procedures/resource";
import * as z from "zod";
import { formerRevocations } from "./migrations/revocations.ts";
import type { DeviceRecord } from "./records.ts";

/** It is in no contract, because users see it only as the state of a report URL. */
export const reportRevocations = defineResource({
  kind: "report-urls",
  noun: "report URL revocation",
  limit: 10_000,
  verbs: [],
  spec: z.object({
    /** The sensor's id. */
    device: z.string().max(64),
    /** Its name at the time, on which the signer's right depends. */
    name: z.string().max(256),
    /** Keys that were created up to this Unix time in ms are revoked. */
    upToMs: z.int().nonnegative().max(Date.UTC(9999, 0)),
  }),
  // With the name in the key, a user who may update only another device cannot replace it.
  key: ["device", "name"],
  page: "devices",
  rights: {
    list: { verb: "list", resource: "devices" },
    get: { verb: "get", resource: "devices" },
    save: { verb: "update", resource: "devices" },
    delete: { verb: "delete", resource: "devices" },
  },
});
type Revocation = z.infer<typeof reportRevocations.spec>;

/** A sensor's keys, according to the nodes' documents. */
type PublishedKeys = (device: string) => Promise<readonly { readonly createdAt: string }[]>;

/** Which report URLs are revoked. Every node keeps these records, because a sensor can move to any of them. */
export class Revocations {
  readonly store: ResourceStore<Revocation>;
  readonly #published: PublishedKeys;

  constructor(context: ResourceContext, published: PublishedKeys) {
    this.#published = published;
    this.store = new ResourceStore<Revocation>(context, reportRevocations, {
      rightsOf: (_key, spec) => [{ verb: "update", resource: "devices", ...(spec && { name: spec.name }) }],
      check: (spec) => ({ ...spec, upToMs: Math.max(spec.upToMs, this.latest(spec.device)?.upToMs ?? 0) }),
      isCautious: () => true,
      // Concurrent revocations all count, and so are no conflict.
      present: ({ device }) => ({ device }),
      describe: ({ name }) => `Revocation of the report URL of ${name}`,
      signedRecords: (standard) => ({
        list: async () => Promise.all((await standard.list()).map((record) => this.#listed(record))),
      }),
      // A backup leaves out the keys that are revoked.
      backup: false,
      formerly: formerRevocations,
    });
  }

  /** The one that reaches furthest. */
  latest(device: string): (Revocation & { readonly savedAt: string }) | undefined {
    const { log } = this.store;
    const ids = log.ids().filter((id) => id.startsWith(`${device}/`));
    const edits = ids.flatMap((id) => [...log.partsOf(id).values()].flat());
    const all = edits.flatMap((edit) => {
      const spec = this.store.specWith(edit);
      return spec ? [{ ...spec, savedAt: edit.changedAt }] : [];
    });
    return all.sort((one, other) => other.upToMs - one.upToMs)[0];
  }

  covering(key: { readonly device: string; readonly createdAt: string }): ReturnType<Revocations["latest"]> {
    const latest = this.latest(key.device);
    return latest !== undefined && Date.parse(key.createdAt) <= latest.upToMs ? latest : undefined;
  }

  /** Revokes a sensor's keys that were created up to a Unix time. @throws MeshError as `ResourceStore.edit` */
  add({ id, name }: Pick<DeviceRecord, "id" | "name">, upToMs: number, call: CallContext): Promise<void> {
    const revocation = { device: id, name, upToMs: Math.floor(upToMs) };
    return this.store.save(revocation, { ...call, ifMatch: undefined, tell: () => {} });
  }

  /** Until a revocation is carried out, a theft has to put it up for review. One that is in effect cannot be removed. */
  async #listed(record: SignedRecord): Promise<SignedRecord> {
    const { log } = this.store;
    const edits = [
      ...log.unverified(),
      ...this.store.all().flatMap(({ id }) => this.store.latestOf(id) ?? []),
    ];
    const edit = edits.find(({ digest }) => digest === record.digest);
    const spec = edit && this.store.specWith(edit);
    const keys = spec ? await this.#published(spec.device) : [];
    const isOpen = keys.some(({ createdAt }) => Date.parse(createdAt) <= (spec?.upToMs ?? 0));
    return { ...record, isObsolete: !isOpen, remove: record.isInEffect ? undefined : record.remove };
  }
}
