import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import { SealedMap } from "@pi-controller/feature/sealed-map";
import type { Signer } from "@pi-controller/feature/signing";
import { VersionedCollection } from "@pi-controller/feature/versioned-collection";
import type { Service } from "@pi-controller/runtime";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { disableUpdates, releaseAddressSchema, releaseKeySchema } from "../contract/updates.ts";
import type { UpdatesComponents } from "./components.ts";

/** Null stands for the address or key of each node's installed release. */
export const chosenSourceSchema = z.object({
  address: releaseAddressSchema.nullable(),
  releaseKey: releaseKeySchema.nullable(),
});
export type ChosenSource = z.infer<typeof chosenSourceSchema>;

const settingSchema = z.object({
  /** Null if checks are off. */
  source: chosenSourceSchema.nullable(),
  changedAt: timestampSchema,
  version: z.int().positive(),
  signature: z.string().max(4_096),
});
export type StoredSetting = z.infer<typeof settingSchema>;
export type EnabledSetting = StoredSetting & { readonly source: ChosenSource };

export const settingCollection = defineCollection({ name: "update-setting", schema: settingSchema });
const KEY = "mesh";

/** Whether and where the mesh checks for updates. It has versions, so that no member can bring back a key that was replaced. */
export class UpdateSetting implements Service {
  readonly name = "update setting";
  readonly records: VersionedCollection<StoredSetting>;
  readonly #components: UpdatesComponents;
  readonly #file: SealedMap<StoredSetting>;

  /** @param onChange called after this node has accepted a new setting */
  constructor(components: UpdatesComponents, onChange: () => void) {
    const file = new SealedMap(components, { path: components.paths.updateSetting, schema: settingSchema });
    this.#components = components;
    this.#file = file;
    this.records = new VersionedCollection(components, {
      kind: "update-setting",
      collection: settingCollection,
      copy: {
        all: () => file.all().map(([, setting]) => setting),
        get: (key) => file.get(key),
        put: (key, setting) => file.set(key, setting).then(onChange),
      },
      digestOf: ({ changedAt, source, version }) =>
        hash("sha256", canonicalJson({ kind: "update setting", changedAt, source, version })),
      keyOf: () => KEY,
      rightsOf: () => [{ verb: "create", resource: "upgrades" }],
      isDeletion: ({ source }) => source === null,
      describe: ({ source }) => (source === null ? "Checks for new releases (off)" : describeSource(source)),
      removerOf: () => (call) => components.calls.call(disableUpdates, {}, call),
    });
  }

  async start(): Promise<void> {
    await this.#file.load();
    await this.records.start();
  }

  stop(): Promise<void> {
    return this.records.stop();
  }

  /** Undefined if checks are off. */
  get enabled(): EnabledSetting | undefined {
    const setting = this.#file.get(KEY);
    return setting?.source ? { ...setting, source: setting.source } : undefined;
  }

  /** @param source null turns checks off. @throws MeshError as `VersionedCollection.sign` */
  async set(source: ChosenSource | null, signer: Signer): Promise<void> {
    const changedAt = new Date(this.#components.now()).toISOString();
    const version = this.records.nextVersion(KEY);
    await this.records.keep(await this.records.sign({ source, changedAt, version }, signer));
    await this.records.publish(KEY);
  }
}

export function describeSource({ address, releaseKey }: ChosenSource): string {
  const key = releaseKey === null ? "" : ", with a key that a user chose";
  return `Daily checks for new releases at ${address ?? "the address of the installed release"}${key}`;
}
