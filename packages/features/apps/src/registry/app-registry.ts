import { isDeepStrictEqual } from "node:util";
import { MAIN, ResourceStore } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { defineResource } from "@pi-controller/procedures/resource";
import { Emitter, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { Invitations } from "../catch-up/invitations.ts";
import type { AppsContext } from "../context.ts";
import { deleteApp, startApp, stopApp } from "../contract/index.ts";
import { formerApps } from "../migrations/records.ts";
import { hostsOf } from "../names/hosts.ts";
import type { AppsPorts } from "../ports.ts";
import {
  type AppRecord,
  type AppSpec,
  appRecordSchema,
  appSpecSchema,
  copyOn,
  instanceReportsCollection,
} from "../records.ts";

const mayDeploy = { verb: "create", resource: "apps" } as const;

/** It is in no contract, because only operations change what an app runs. */
export const composeApps = defineResource({
  kind: "apps",
  noun: "app",
  limit: 10_000,
  spec: appSpecSchema,
  verbs: [],
  rights: { save: mayDeploy },
});

const REMEDY =
  "Check where the app runs, and with which files. Repeat the deployment, move, stop or deletion if you still want it, and then discard this edit.";

/** The newest record of each app that this node has accepted. Pass both of its stores to `withResources`. */
export class AppRegistry {
  readonly store: ResourceStore<AppSpec>;
  readonly invitations: Invitations;
  readonly #context: AppsContext;
  readonly #changes: Emitter<void>;
  /** By name. */
  readonly #records = new Map<string, AppRecord>();
  /** Every request asks for them. */
  #hosts: readonly string[] = [];
  /** The highest version signed here. An operation's records are signed long before they are published. */
  #lastSigned = 0;

  constructor(context: AppsContext, labels: AppsPorts["labels"]) {
    this.#context = context;
    this.#changes = new Emitter((error) => context.logger.error({ error }, "A listener for apps failed"));
    this.invitations = new Invitations(context, labels, () => this.#changes.emit());
    this.store = new ResourceStore(context, composeApps, {
      isDeletion: ({ state }) => state === "deleted",
      rightsOf: (name, spec) => ({
        anyOf: [mayDeploy, { verb: isDeployed(spec) ? "update" : "delete", resource: "apps", name }],
      }),
      describe: ({ name, state }) => `App ${name} (${state})`,
      present: (spec) => ({
        ...settingsOf(spec),
        state: spec.state,
        instances: spec.instances.map(({ copy, node }) => `${context.nodes.nameOf(node)} (copy ${copy})`),
      }),
      pageOf: (name) => (isDeployed(this.get(name)) ? `apps/compose/${name}` : "apps"),
      restorable: (lost) => {
        const current = this.get(lost.name);
        // Any other record could start an outdated copy of the data, or name files that no node has.
        const isStartOrStop =
          isDeployed(lost) && isDeployed(current) && isDeepStrictEqual(settingsOf(lost), settingsOf(current));
        return isStartOrStop ? lost : REMEDY;
      },
      saveAgain: (name, spec, call) => this.#saveAgain(name, spec, call),
      // Their files and data are in backups of their own: see `backup-part.ts`.
      backup: false,
      formerly: formerApps,
    });
    this.store.observe((name) => {
      if (name !== undefined) this.#read(name);
    });
  }

  /** Includes deleted apps. */
  all(): readonly AppRecord[] {
    return [...this.#records.values()];
  }

  get(name: string): AppRecord | undefined {
    return this.#records.get(name);
  }

  /** Takes in the records, invitations and labels that have arrived. */
  async adopt(): Promise<void> {
    await this.store.log.adopt();
    await this.invitations.adopt();
  }

  /** The id of the copy that a node may run, because the record names the node, or the node is invited. */
  copyOn(record: AppRecord | undefined, node: NodeId): string | undefined {
    return record && (copyOn(record, node) ?? this.invitations.copyOn(record, node));
  }

  /** Adds the invited nodes that have deployed the app by themselves. The result must be signed again before it is stored or sent. */
  withGuests(record: AppRecord): AppRecord {
    const { documents, nodes } = this.#context;
    const copy = this.invitations.for(record)?.copy;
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

  /** Obeys a trusted record that a full disk cannot store yet, unless a newer one is known. */
  remember(record: AppRecord): void {
    const { log } = this.store;
    const edit = log.decode(record.edit);
    if (edit !== undefined && record.version > (this.get(record.name)?.version ?? 0))
      log.receiveTrusted([edit]);
  }

  /** Whether a record from another node or a backup has a valid signature. */
  async isSigned(record: AppRecord): Promise<boolean> {
    const { log } = this.store;
    const edit = log.decode(record.edit);
    return edit !== undefined && (await log.problemOf(edit)) === undefined;
  }

  /** The entity tag that the app has once this record is published. */
  revisionWith(record: AppRecord): string {
    return this.store.log.decode(record.edit)?.digest.slice(0, 16) ?? "none";
  }

  /** @throws MeshError NOT_FOUND, also for a deleted app */
  require(name: string): AppRecord {
    const record = this.get(name);
    if (record === undefined || record.state === "deleted")
      throw new MeshError("NOT_FOUND", `App ${name} not found`);
    return record;
  }

  /** The host names of all apps. */
  hosts(): readonly string[] {
    return this.#hosts;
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
  async sign(spec: AppSpec, call: CallContext): Promise<AppRecord> {
    this.#lastSigned = Math.max(Math.floor(this.#context.now()), this.#lastSigned + 1);
    const record = await this.#sign(spec, this.#lastSigned, call);
    this.#lastSigned = Math.max(this.#lastSigned, record.version);
    return record;
  }

  /**
   * Signs a record that only starts or stops an app. It repeats where the app runs, so it must not outrank a move or restore
   * that this node has not heard of: the old copy would serve again.
   *
   * @param afterMs when the last known operation on the app ended, as Unix time in ms. It outranks that operation's records
   * @throws MeshError PERMISSION_DENIED
   */
  signState(spec: AppSpec, afterMs: number, call: CallContext): Promise<AppRecord> {
    return this.#sign(spec, Math.floor(Math.min(afterMs, this.#context.now())), call);
  }

  /** Stores a record that the user or a signed step has given, unless a newer one is known. */
  publish({ edit }: AppRecord): Promise<void> {
    return this.store.log.publish(edit, { isTrusted: true });
  }

  async #sign(spec: AppSpec, leastVersion: number, call: CallContext): Promise<AppRecord> {
    return appRecordSchema.parse(await this.store.prepare(spec, call, { leastVersion }));
  }

  /** Removes an app in a review, keeps a record that this node cannot verify, or repeats a lost start or stop. */
  async #saveAgain(name: string, spec: AppSpec | undefined, call: CallContext): Promise<unknown> {
    const { calls } = this.#context;
    if (spec === undefined) return calls.call(deleteApp, { name }, call);
    if (this.store.isContested(name)) return this.publish(await this.signState(spec, 0, call));
    return calls.call(spec.state === "running" ? startApp : stopApp, { name }, call);
  }

  #read(name: string): void {
    const [winner] = this.store.log.headsOf({ id: name, part: MAIN });
    const record = appRecordSchema.safeParse(winner?.record).data;
    if (record === undefined) return;
    this.#records.set(name, record);
    this.#hosts = this.all().flatMap(hostsOf);
    this.#changes.emit();
  }
}

function isDeployed(spec: AppSpec | undefined): spec is AppSpec & { state: "running" | "stopped" } {
  return spec !== undefined && spec.state !== "deleted";
}

/** The settings of an app that only an operation, such as a deployment or a move, can change. */
function settingsOf({ backup, instances, isNameless, labels, revision, waitSeconds }: AppSpec): object {
  const { digest, domain, web } = revision;
  return { files: digest, web, domain, isNameless, labels, instances, backup, waitSeconds };
}
