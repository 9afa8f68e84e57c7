import { isDeepStrictEqual } from "node:util";
import { RecordLoader } from "@pi-controller/feature/lazy-service";
import type { Signer } from "@pi-controller/feature/signing";
import { type StateFormat, type StateMap, stateMap } from "@pi-controller/feature/state";
import { ownCopyIn, VersionedCollection } from "@pi-controller/feature/versioned-collection";
import { Emitter, type Service, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { Invitations } from "../catch-up/invitations.ts";
import type { AppsContext } from "../context.ts";
import { deleteApp, startApp, stopApp } from "../contract/index.ts";
import { hostsOf } from "../names/hosts.ts";
import type { AppsPorts } from "../ports.ts";
import {
  type AppRecord,
  appDigest,
  appRecordSchema,
  appsCollection,
  copyOn,
  instanceReportsCollection,
  invitationsCollection,
} from "../records.ts";

export type AppDraft = Omit<AppRecord, "signature" | "version">;

export const recordsFormat: StateFormat<AppRecord, StateMap<AppRecord>> = stateMap(appRecordSchema);

const REMEDY =
  "Check where the app runs, and with which files. Repeat the deployment, move or stop if you still want it, and then discard this edit.";

/** The newest record of each app that this node has verified. Start it with `afterLoading`. */
export class AppRegistry implements Service {
  readonly name = "app records";
  readonly records: VersionedCollection<AppRecord>;
  readonly file: StateMap<AppRecord>;
  /** A service of its own, which starts after this one. */
  readonly invitations: RecordLoader<Invitations>;
  readonly #context: AppsContext;
  readonly #changes: Emitter<void>;
  /** By name. See `remember`. */
  readonly #unsaved = new Map<string, AppRecord>();
  #hosts: readonly string[] = [];
  /** The highest version signed here. An operation's records are signed long before they are published. */
  #lastSigned = 0;

  constructor(context: AppsContext, labels: AppsPorts["labels"]) {
    this.#context = context;
    this.#changes = new Emitter((error) => context.logger.error({ error }, "A listener for apps failed"));
    this.file = context.state.open("records", recordsFormat);
    this.invitations = new RecordLoader(
      "app invitations",
      {
        logger: context.logger,
        published: () => context.documents.mesh.collection(invitationsCollection),
        isStored: () => context.state.exists("invitations"),
      },
      async () => {
        const { Invitations } = await import("../catch-up/invitations.ts");
        return new Invitations(context, await labels(), () => this.#changes.emit());
      },
    );
    this.records = new VersionedCollection(context, {
      kind: "app",
      collection: appsCollection,
      copy: { ...ownCopyIn(this.file), put: (_, record) => this.#store(record) },
      digestOf: appDigest,
      keyOf: ({ name }) => name,
      rightsOf: ({ name, state }) => ({
        anyOf: [
          { verb: "create", resource: "apps" },
          { verb: state === "deleted" ? "delete" : "update", resource: "apps", name },
        ],
      }),
      describe: ({ name, state }) => `App ${name} (${state})`,
      isDeletion: ({ state }) => state === "deleted",
      removerOf:
        ({ name }) =>
        (call) =>
          context.calls.call(deleteApp, { name }, call),
      conflicts: {
        contentOf: (record) => ({
          ...settingsOf(record),
          state: record.state,
          instances: record.instances.map(({ copy, node }) => `${context.nodes.nameOf(node)} (copy ${copy})`),
        }),
        pageOf: ({ name, state }) => (state === "deleted" ? "apps" : `apps/compose/${name}`),
        restorerOf: (lost, current) => {
          const { name, state } = lost;
          if (state === "deleted") return undefined;
          // Any other record could start an outdated copy of the data, or name files that no node has.
          if (current.state === "deleted" || !isDeepStrictEqual(settingsOf(lost), settingsOf(current)))
            return REMEDY;
          return (call) => context.calls.call(state === "running" ? startApp : stopApp, { name }, call);
        },
      },
    });
  }

  async start(): Promise<void> {
    this.#hosts = this.all().flatMap(hostsOf);
    await this.records.start();
    // After a read error, the listeners have started first.
    this.#changes.emit();
  }

  stop(): Promise<void> {
    return this.records.stop();
  }

  /** Includes deleted apps. */
  all(): readonly AppRecord[] {
    return this.file.values().map((record) => this.#newestOf(record));
  }

  get(name: string): AppRecord | undefined {
    const stored = this.file.get(name);
    return stored && this.#newestOf(stored);
  }

  /** Takes in the records, invitations and labels that have arrived. */
  async adopt(): Promise<void> {
    await this.records.adopt();
    await (await this.invitations.ifUsed())?.adopt();
  }

  /** The id of the copy that a node may run, because the record names the node, or the node is invited. */
  copyOn(record: AppRecord | undefined, node: NodeId): string | undefined {
    return record && (copyOn(record, node) ?? this.invitations.loaded?.copyOn(record, node));
  }

  /** Adds the invited nodes that have deployed the app by themselves. The result must be signed again before it is stored or sent. */
  withGuests(record: AppRecord): AppRecord {
    const { documents, nodes } = this.#context;
    const invitations = this.invitations.loaded;
    const copy = invitations?.for(record)?.copy;
    if (copy === undefined) return record;
    const guests = nodes
      .all()
      .filter(
        (node) => documents.node(node).collection(instanceReportsCollection).get(record.name)?.copy === copy,
      )
      .filter((node) => this.copyOn(record, node) === copy && copyOn(record, node) === undefined)
      .toSorted();
    return { ...record, instances: [...record.instances, ...guests.map((node) => ({ node, copy }))] };
  }

  /** `require`, and then `withGuests`. */
  requireWithGuests(name: string): AppRecord {
    return this.withGuests(this.require(name));
  }

  /** Obeys a trusted record that a full disk cannot store, until the peer stops or stores a newer one. */
  remember(record: AppRecord): void {
    if (record.version <= (this.get(record.name)?.version ?? 0)) return;
    this.#unsaved.set(record.name, record);
    this.#changes.emit();
  }

  /** @throws MeshError NOT_FOUND, also for a deleted app */
  require(name: string): AppRecord {
    const record = this.get(name);
    if (record === undefined || record.state === "deleted")
      throw new MeshError("NOT_FOUND", `App ${name} not found`);
    return record;
  }

  /** The host names of all apps. While the file is unreadable, unverified records reserve their names too. */
  hosts(): readonly string[] {
    if (!this.file.isUnreadable) return this.#hosts;
    return this.#context.documents.mesh.collection(appsCollection).all().flatMap(hostsOf);
  }

  observe(listener: () => void): Unsubscribe {
    return this.#changes.on(listener);
  }

  /**
   * Signs an app's next record without storing it. Versions follow the time, so that a later decision also outranks the
   * unpublished records of a failed operation.
   *
   * @throws MeshError PERMISSION_DENIED
   */
  sign(draft: AppDraft, signer: Signer): Promise<AppRecord> {
    const nowMs = Math.floor(this.#context.now());
    this.#lastSigned = Math.max(this.records.nextVersion(draft.name), nowMs, this.#lastSigned + 1);
    return this.records.sign({ ...draft, version: this.#lastSigned }, signer);
  }

  /**
   * Signs a record that only starts or stops an app. It repeats where the app runs, so it must not outrank a move or restore
   * that this node has not heard of: the old copy would serve again.
   *
   * @param afterMs when the last known operation on the app ended, as Unix time in ms. It outranks that operation's records
   * @throws MeshError PERMISSION_DENIED
   */
  signState(record: AppRecord, afterMs: number, signer: Signer): Promise<AppRecord> {
    const least = Math.floor(Math.min(afterMs, this.#context.now()));
    return this.records.sign(
      { ...record, version: Math.max(this.records.nextVersion(record.name), least) },
      signer,
    );
  }

  /** Stores a record that the user or a signed step has given, and publishes it, unless a newer one is known. */
  async publish(record: AppRecord): Promise<void> {
    await this.records.adopt();
    await this.records.keep(record);
    if (this.get(record.name)?.version === record.version) await this.records.publish(record.name);
  }

  #newestOf(stored: AppRecord): AppRecord {
    const unsaved = this.#unsaved.get(stored.name);
    return unsaved !== undefined && unsaved.version > stored.version ? unsaved : stored;
  }

  async #store(record: AppRecord): Promise<void> {
    await this.file.set(record.name, record);
    this.#hosts = this.all().flatMap(hostsOf);
    this.#changes.emit();
  }
}

/** The settings of an app that only an operation, such as a deployment or a move, can change. */
function settingsOf({ backup, instances, isNameless, labels, revision, waitSeconds }: AppRecord): object {
  const { digest, domain, web } = revision;
  return { files: digest, web, domain, isNameless, labels, instances, backup, waitSeconds };
}
