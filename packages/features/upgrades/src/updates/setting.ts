import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import { lineageField } from "@pi-controller/feature/lineage";
import type { Signer } from "@pi-controller/feature/signing";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import { ownCopyIn, VersionedCollection } from "@pi-controller/feature/versioned-collection";
import type { CallContext } from "@pi-controller/procedures";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  disableUpdates,
  enableUpdates,
  releaseAddressSchema,
  releaseKeySchema,
} from "../contract/updates.ts";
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
  ...lineageField,
});
export type StoredSetting = z.infer<typeof settingSchema>;
export type EnabledSetting = StoredSetting & { readonly source: ChosenSource };

export const settingCollection = defineCollection({
  name: "update-setting",
  backup: { part: "updates" },
  schema: settingSchema,
});
export const settingFormat = stateMap(settingSchema);
const KEY = "mesh";

/** Whether and where the mesh checks for updates. It has versions, so that no member can bring back a key that was replaced. */
export class UpdateSetting {
  /** Must be loaded before `records` starts. */
  readonly file: StateMap<StoredSetting>;
  readonly records: VersionedCollection<StoredSetting>;
  readonly #components: UpdatesComponents;

  /** @param onChange called after this node has accepted a new setting */
  constructor(components: UpdatesComponents, onChange: () => void) {
    const file = components.state.open("updateSetting", settingFormat);
    this.#components = components;
    this.file = file;
    this.records = new VersionedCollection(components, {
      kind: "update-setting",
      collection: settingCollection,
      copy: {
        ...ownCopyIn(file),
        put: (key, setting) => file.set(key, setting).then(onChange),
      },
      digestOf: ({ changedAt, source, version }) =>
        hash("sha256", canonicalJson({ kind: "update setting", changedAt, source, version })),
      revisedPartOf: ({ source }) => ({ source }),
      keyOf: () => KEY,
      rightsOf: () => [{ verb: "create", resource: "upgrades" }],
      isDeletion: ({ source }) => source === null,
      describe: ({ source }) => (source === null ? "Checks for new releases (off)" : describeSource(source)),
      removerOf: () => (call) => components.calls.call(disableUpdates, {}, call),
      conflicts: {
        contentOf: ({ source }) => ({
          address: source?.address,
          releaseKey: source?.releaseKey && `key ${hash("sha256", source.releaseKey).slice(0, 16)}`,
        }),
        pageOf: () => "updates",
        needsPassword: true,
        restorerOf: ({ source }) =>
          source === null
            ? undefined
            : (call, password = "") =>
                components.calls.call(enableUpdates, { ...inputOf(source), password }, call),
      },
    });
  }

  get revision(): string {
    return this.records.revisionOf(KEY);
  }

  /** @throws MeshError FAILED_PRECONDITION if the caller has read another revision */
  requireRevision(call: Pick<CallContext, "ifMatch">): void {
    this.records.requireRevision(KEY, "The setting for updates", call);
  }

  /** Undefined if checks are off. @throws MeshError UNAVAILABLE while the file is unreadable */
  get enabled(): EnabledSetting | undefined {
    const setting = this.file.get(KEY);
    return setting?.source ? { ...setting, source: setting.source } : undefined;
  }

  /** @param source null turns checks off. @throws MeshError as `requireRevision` and `VersionedCollection.sign` */
  async set(source: ChosenSource | null, signer: Pick<CallContext, "ifMatch"> & Signer): Promise<void> {
    this.requireRevision(signer);
    const changedAt = new Date(this.#components.now()).toISOString();
    const before = this.enabled?.source;
    // The previous key may have been stolen.
    const isCautious = before !== undefined && before.releaseKey !== source?.releaseKey;
    const version = this.records.newVersion(KEY, { isCautious });
    await this.records.keep(await this.records.sign({ source, changedAt, version }, signer));
    await this.records.publish(KEY);
  }
}

/** The fields of `enableUpdates` that choose this source. */
export function inputOf({
  address,
  releaseKey,
}: ChosenSource): Record<keyof ChosenSource, string | undefined> {
  return { address: address ?? undefined, releaseKey: releaseKey ?? undefined };
}

export function describeSource({ address, releaseKey }: ChosenSource): string {
  const key = releaseKey === null ? "" : ", with a key that a user chose";
  return `Daily checks for new releases at ${address ?? "the address of the installed release"}${key}`;
}
