import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { MeshContext } from "@pi-controller/feature";
import { type HeldSecret, heldAsJson } from "@pi-controller/feature/escrow";
import {
  type HandOverRequest,
  type ProvenHolders,
  provenHolders,
} from "@pi-controller/feature/proven-holders";
import { type StateFormat, type StateMap, stateMap } from "@pi-controller/feature/state";
import { SerialQueue, type Service } from "@pi-controller/runtime";
import { type NodeId, nodeIdSchema, sha256Schema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { targetAdditionSchema } from "../contract/target.ts";
import {
  HAND_OVER_TARGET,
  isRetired,
  retirementsCollection,
  type TargetRecord,
  targetsCollection,
} from "../records.ts";
import type { BackupsState } from "../state.ts";
import type { TargetSettings } from "./copy-target.ts";

/** Limits what other members can make this node store and connect to. */
const MAX_TARGETS = 32;
const MAX_SENDERS = 64;

/** The address and the credentials are never separated, so nobody can pair the credentials with another address. */
const secretSchema = z.object({
  salt: z.string().max(64),
  // No other node may make this one write to a folder.
  settings: targetAdditionSchema.omit({ node: true }).refine(({ kind }) => kind !== "folder"),
  /** The retirement token of the credentials that these replace. */
  replaces: sha256Schema.nullable(),
});
const recordSchema = z.object({
  id: ulidSchema,
  /** The node that the target was added on, and its site at that time. */
  home: nodeIdSchema,
  site: z.string().max(256),
  /** The members at that site then. Any member can change sites later, to be handed the credentials. */
  neighbours: z.array(nodeIdSchema).optional(),
  secretDigest: sha256Schema,
  /** The members that it came through. Each receiver adds the sender, so its author cannot hide behind a false `home`. */
  senders: z.array(nodeIdSchema).max(MAX_SENDERS).optional(),
});
export const entrySchema = z.object({ record: recordSchema, secret: secretSchema });
type Secret = z.infer<typeof secretSchema>;
type SharedRecord = z.infer<typeof recordSchema>;
type Entry = z.infer<typeof entrySchema>;

export const sharedTargetsFormat: StateFormat<Entry, StateMap<Entry>> = stateMap(entrySchema);

export interface SharedTargetsComponents
  extends Pick<MeshContext, "clock" | "documents" | "network" | "nodes" | "siteOf"> {
  readonly state: BackupsState;
  /** Called once when a node that a target came from has left the mesh. @param message complete, for the owner */
  readonly onInherited?: (message: string) => void;
  /** Called when this node has stored or erased credentials. */
  readonly onChange: () => void;
  /** Signs with this node's key, deterministically. */
  readonly sign: (bytes: Uint8Array) => Uint8Array;
}

/**
 * Keeps the credentials of each SSH and S3 target on three nodes. No user signs the credentials: a signature
 * would lapse with the very node that the target has to outlive. So any member can plant one,
 * and the owner is asked to check each target that outlives a node that it came from.
 */
export class SharedTargets implements Service {
  readonly name = "shared backup targets";
  readonly #components: SharedTargetsComponents;
  readonly #file: StateMap<Entry>;
  readonly #placement: ProvenHolders<SharedRecord, Secret>;
  /** A change spans the file and the mesh document. */
  readonly #writes = new SerialQueue();

  constructor(components: SharedTargetsComponents) {
    this.#components = components;
    this.#file = components.state.open("sharedTargets", sharedTargetsFormat);
    this.#placement = provenHolders<SharedRecord, Secret>(components, {
      collection: "held-backup-targets",
      method: { name: HAND_OVER_TARGET, maxRequestBytes: 128 * 1024, timeoutMs: 5_000 },
      schema: entrySchema,
      saltOf: ({ salt }) => salt,
      // A NAS may be out of reach from other sites.
      priorityOf: (node, { home, neighbours = [] }) =>
        node === home ? 2 : Number(neighbours.includes(node)),
      secrets: {
        records: { isAcceptable: async (record) => !this.#isRetired(record) },
        all: () => this.#entries().filter(({ record }) => !this.#isRetired(record)),
        keep: (record, secret, from) => {
          const senders = [...(record.senders ?? []), from].slice(-MAX_SENDERS);
          return this.#writes.run(() => this.#accept({ record: { ...record, senders }, secret }));
        },
        drop: (record) => this.#writes.run(() => this.#forget(record)),
      },
    });
  }

  start(): Promise<void> {
    return this.#file.load();
  }

  stop(): Promise<void> {
    return this.#writes.drained();
  }

  answer(request: HandOverRequest): Promise<Uint8Array> {
    return this.#placement.answer(request);
  }

  /** The targets whose credentials this node holds. */
  ids(): readonly string[] {
    return this.#file.all().map(([id]) => id);
  }

  settingsOf(id: string): TargetSettings | undefined {
    return this.#file.get(id)?.secret.settings;
  }

  digestOf(id: string): string | undefined {
    return this.#file.get(id)?.record.secretDigest;
  }

  homeOf(id: string): NodeId | undefined {
    return this.#file.get(id)?.record.home;
  }

  heldSecrets(): HeldSecret[] {
    return heldAsJson(this.#entries().map((entry) => ({ record: entry.record, secret: entry })));
  }

  /** Makes this node the home of a saved target. @param replaces the saved credentials' retirement token, for their holders */
  restore(id: string, settings: TargetSettings, replaces: string | null): Promise<void> {
    return this.#writes.run(async () => {
      const record = this.#newRecord(id);
      let entry = this.#entryOf(record, settings, replaces);
      // The target may have been restored and removed before.
      while (this.#isRetired(entry.record)) entry = this.#entryOf(record, settings, tokenOf(entry));
      await this.#put(id, entry);
    });
  }

  /** A target's holders, in the order in which they take over. Empty unless this node is one of them. */
  holdersOf(id: string): readonly NodeId[] {
    const entry = this.#file.get(id);
    return entry === undefined ? [] : this.#placement.holders.of(entry);
  }

  /** Stores a new target, or new credentials for one. `reconcile` hands them on. */
  set(id: string, settings: TargetSettings): Promise<void> {
    return this.#writes.run(() => this.#create(id, settings));
  }

  /** Makes all holders erase a target's credentials, including those that are down now. */
  async retire(id: string): Promise<void> {
    await this.#writes.run(async () => {
      const entry = this.#file.get(id);
      if (entry === undefined) return;
      await this.#publishRetirement(tokenOf(entry));
      await this.#forget(entry.record);
    });
    await this.#placement.holders.announce();
  }

  /** Erases retired credentials, and gives the others enough holders. Call it periodically. */
  async reconcile(): Promise<void> {
    const { nodes } = this.#components;
    const { handOver, holders } = this.#placement;
    await this.#writes.run(() => this.#updateFile());
    await holders.announce();
    for (const entry of this.#entries()) {
      const { home } = entry.record;
      // Apps reach a target through that node, so it also needs credentials that were replaced while it was down.
      if (nodes.all().includes(home) && nodes.isAlive(home) && !holders.of(entry).includes(home))
        await handOver(home, entry.record, entry.secret);
    }
    await holders.rebalance();
  }

  async #updateFile(): Promise<void> {
    for (const { record, secret } of this.#entries()) {
      if (secret.replaces !== null) await this.#publishRetirement(secret.replaces);
      if (this.#isRetired(record)) await this.#forget(record);
      else await this.#reportIfInherited({ record, secret });
    }
  }

  async #reportIfInherited({ record, secret }: Entry): Promise<void> {
    const { nodes, onInherited } = this.#components;
    const senders = record.senders?.filter((node) => nodes.all().includes(node));
    if (senders?.length === record.senders?.length) return;
    await this.#file.set(record.id, { record: { ...record, senders }, secret });
    onInherited?.(
      `The backup target ${secret.settings.place} came from a node that has left the mesh, and still gets backups. ` +
        "Remove it if you did not add it. If that node was stolen, change the target's password or key.",
    );
  }

  async #create(id: string, settings: TargetSettings): Promise<void> {
    const before = this.#file.get(id);
    const record = before?.record ?? this.#newRecord(id);
    await this.#put(id, this.#entryOf(record, settings, before === undefined ? null : tokenOf(before)));
  }

  #newRecord(id: string): Omit<SharedRecord, "secretDigest"> {
    const { nodes, siteOf } = this.#components;
    const site = siteOf(nodes.self);
    return { id, home: nodes.self, site, neighbours: nodes.all().filter((node) => siteOf(node) === site) };
  }

  #entryOf(
    record: Omit<SharedRecord, "secretDigest">,
    settings: TargetSettings,
    replaces: string | null,
  ): Entry {
    const { sign } = this.#components;
    const { id } = record;
    // Not random, so that a card from before the target was shared arrives at the same digest, and sees a retirement.
    const salt = hash(
      "sha256",
      sign(Buffer.from(canonicalJson({ purpose: "target salt", id, replaces, settings }))),
    );
    const secret = { salt, settings, replaces };
    return { record: { ...record, secretDigest: digestOfEntry({ record, secret }) }, secret };
  }

  async #put(id: string, entry: Entry | undefined): Promise<void> {
    await this.#file.set(id, entry);
    this.#components.onChange();
  }

  /** Only a node that knows a target's credentials can replace them. */
  async #accept(entry: Entry): Promise<boolean> {
    const { id, secretDigest } = entry.record;
    const held = this.#file.get(id);
    if (digestOfEntry(entry) !== secretDigest) return false;
    if (held?.record.secretDigest === secretDigest) return true;
    const isAllowed =
      held === undefined
        ? this.ids().length < MAX_TARGETS && !this.#isIdTaken(entry)
        : entry.secret.replaces === tokenOf(held);
    if (!isAllowed) return false;
    await this.#put(id, entry);
    return true;
  }

  /** Under another target's id, a planted one would not be listed, and would get the backups of that target's apps. */
  #isIdTaken({ record: { id }, secret: { settings } }: Entry): boolean {
    const { documents, nodes } = this.#components;
    return nodes.all().some((node) => {
      const listed = documents.node(node).collection(targetsCollection).get(id);
      if (listed === undefined || this.#isRetired(listed)) return false;
      return listed.kind !== settings.kind || listed.place !== settings.place;
    });
  }

  /** The entry goes last, so that the next pass finishes what a power cut has interrupted. */
  async #forget(record: SharedRecord): Promise<void> {
    const { id } = record;
    if (this.#file.get(id)?.record !== record) return;
    const listed = this.#components.documents.own.collection(targetsCollection);
    if (listed.get(id) !== undefined) await listed.delete(id);
    await this.#put(id, undefined);
  }

  async #publishRetirement(token: string): Promise<void> {
    const secretDigest = hash("sha256", token);
    if (!this.#isRetired({ secretDigest }))
      await this.#components.documents.mesh.collection(retirementsCollection).put(secretDigest, { token });
  }

  #isRetired(record: Pick<TargetRecord, "secretDigest">): boolean {
    return isRetired(this.#components.documents.mesh, record);
  }

  #entries(): readonly Entry[] {
    return this.#file.all().map(([, entry]) => entry);
  }
}

/** The retirement token. The salt keeps it from revealing anything about the credentials. */
export function tokenOf({
  record: { home, id, site },
  secret,
}: {
  readonly record: Omit<SharedRecord, "secretDigest">;
  readonly secret: Secret;
}): string {
  return hash("sha256", canonicalJson({ home, id, site, secret }));
}

export function digestOfEntry(entry: Parameters<typeof tokenOf>[0]): string {
  return hash("sha256", tokenOf(entry));
}
