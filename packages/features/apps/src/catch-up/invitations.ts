import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { NodeStatuses } from "@pi-controller/feature/node-status";
import { type StateFormat, type StateMap, stateMap } from "@pi-controller/feature/state";
import { ownCopyIn, VersionedCollection } from "@pi-controller/feature/versioned-collection";
import type { CallContext } from "@pi-controller/procedures";
import { labelMatcher } from "@pi-controller/roster";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { AppsContext } from "../context.ts";
import type { LabelsPort } from "../ports.ts";
import {
  type AppRecord,
  type Invitation,
  invitationSchema,
  invitationsCollection,
  termsOf,
} from "../records.ts";

export const invitationsFormat: StateFormat<Invitation, StateMap<Invitation>> = stateMap(invitationSchema);

/** What the user has asked for, and what a node that was away has to do too. */
export interface InvitedChange {
  /** Only a deployment chooses nodes. Other changes keep the invited ones. */
  readonly downNodes?: readonly NodeId[] | undefined;
  readonly takesNewest?: boolean;
  readonly saveData?: boolean;
  readonly undo?: Invitation["undo"];
}

const digestOf = (value: object): string => hash("sha256", canonicalJson(value));
const placementOf = ({ instances, labels }: AppRecord): string => digestOf({ instances, labels });

/** The newest invitation of each app that this node has verified. It is loaded once there is one. */
export class Invitations implements Service {
  readonly name = "app invitations";
  readonly records: VersionedCollection<Invitation>;
  /** An invitation's `copy` serves as its digest there. */
  readonly statuses: NodeStatuses;
  readonly #context: AppsContext;
  readonly #labels: LabelsPort;
  readonly #onChange: () => void;
  readonly #file: StateMap<Invitation>;
  readonly #subscriptions = new Subscriptions();

  constructor(context: AppsContext, labels: LabelsPort, onChange: () => void) {
    this.#context = context;
    this.#labels = labels;
    this.#onChange = onChange;
    this.#file = context.state.open("invitations", invitationsFormat);
    this.statuses = new NodeStatuses(context, invitationsCollection);
    this.records = new VersionedCollection(context, {
      kind: "app-invitation",
      collection: invitationsCollection,
      copy: ownCopyIn(this.#file),
      digestOf: ({ lineage: _lineage, ...invitation }) =>
        digestOf({ ...invitation, kind: "app invitation", signature: null }),
      keyOf: ({ name }) => name,
      rightsOf: ({ isWithdrawn, name }) => [
        isWithdrawn ? { verb: "delete", resource: "apps", name } : { verb: "create", resource: "apps" },
      ],
      describe: ({ isWithdrawn, name }) =>
        `${isWithdrawn ? "End of the deployment" : "Deployment"} of app ${name} to nodes with its labels`,
      isDeletion: ({ isWithdrawn }) => isWithdrawn,
      removerOf:
        ({ name }) =>
        (call) =>
          this.withdraw(name, call),
      // The app's record lists the lost edit.
      conflicts: { contentOf: () => ({}), pageOf: () => "apps", isExempt: () => true },
      onReconciled: async () => onChange(),
    });
  }

  async start(): Promise<void> {
    await this.#file.load();
    this.#subscriptions.add(this.#labels.observe(this.#onChange));
    await this.records.start();
  }

  stop(): Promise<void> {
    this.#subscriptions.end();
    return this.records.stop();
  }

  /** Takes in the labels and invitations that have arrived. */
  async adopt(): Promise<void> {
    await this.#labels.adopt();
    await this.records.adopt();
  }

  get(name: string): Invitation | undefined {
    return this.#file.get(name);
  }

  /** The invitation that was signed for the record's nodes. It may be for an earlier revision. */
  for(record: AppRecord): Invitation | undefined {
    const invitation = this.get(record.name);
    return record.state !== "deleted" && invitation?.placement === placementOf(record)
      ? invitation
      : undefined;
  }

  /** The invitation to deploy the record's revision. It may be up for review. */
  openFor(record: AppRecord): Invitation | undefined {
    const invitation = this.for(record);
    return invitation?.isWithdrawn === false && invitation.revision === digestOf(record.revision)
      ? invitation
      : undefined;
  }

  /** The id of the copy that a node may run because of its labels. The roster's do not count, since any member can write them. */
  copyOn(record: AppRecord, node: NodeId): string | undefined {
    const invitation = this.for(record);
    if (invitation === undefined || invitation.excluded.includes(node)) return undefined;
    const verdicts = this.#verdictsOn(record, node);
    const isInvited = invitation.nodes.includes(node) ? !verdicts.includes(false) : verdicts.every(Boolean);
    return isInvited ? invitation.copy : undefined;
  }

  /** The members that the roster lists with the app's labels. */
  listedFor({ labels }: AppRecord): NodeId[] {
    const { nodes, roster } = this.#context;
    const listed = labels === null ? [] : roster.all().filter(labelMatcher(labels));
    return listed.map(({ id }) => id).filter((id) => nodes.all().includes(id));
  }

  /**
   * Signs the invitation for a record that is not published yet. It stores nothing.
   *
   * @param before the published record
   * @returns undefined for a change that chooses no nodes, unless the app has an invitation
   * @throws MeshError PERMISSION_DENIED
   */
  async sign(
    record: AppRecord,
    before: AppRecord | undefined,
    { downNodes, saveData = true, takesNewest = false, undo = null }: InvitedChange,
    call: CallContext,
  ): Promise<Invitation | undefined> {
    const { name } = record;
    const last = before && this.for(before);
    const chosen = downNodes === undefined ? last : this.#chosen(record, downNodes);
    if (chosen === undefined || (downNodes === undefined && last?.isWithdrawn === true)) return undefined;
    const lastImages = undo === null ? (this.get(name)?.imagesVersion ?? 0) : 0;
    return this.records.sign(
      {
        name,
        version: Math.max(this.records.nextVersion(name), record.version),
        placement: placementOf(record),
        revision: digestOf(record.revision),
        copy: this.#context.newId(),
        nodes: chosen.nodes.filter((node) => !record.instances.some((each) => each.node === node)),
        excluded: chosen.excluded,
        imagesVersion: takesNewest ? record.version : lastImages,
        saveData,
        undo,
        isWithdrawn: false,
      },
      call,
    );
  }

  /** Stores and publishes an invitation that the user or a signed step has given, unless a newer one is known. */
  async publish(invitation: Invitation): Promise<void> {
    await this.records.adopt();
    await this.records.keep(invitation);
    await this.records.publish(invitation.name);
    this.#onChange();
  }

  /** No further node deploys the app. @throws MeshError PERMISSION_DENIED */
  async withdraw(name: string, call: CallContext): Promise<void> {
    const last = this.get(name);
    if (last === undefined || last.isWithdrawn) return;
    const version = this.records.newVersion(name);
    await this.publish(await this.records.sign({ ...last, version, isWithdrawn: true }, call));
  }

  /** A label that was removed before any app used it has no signed removal, and a stolen node could list it again. */
  #chosen(record: AppRecord, down: readonly NodeId[]): Pick<Invitation, "excluded" | "nodes"> {
    const listed = this.listedFor(record);
    const others = this.#context.nodes.all().filter((node) => !listed.includes(node));
    return {
      nodes: [...down],
      excluded: others.filter((node) => this.#verdictsOn(record, node).every(Boolean)),
    };
  }

  #verdictsOn({ labels }: AppRecord, node: NodeId): (boolean | undefined)[] {
    return labels === null
      ? [false]
      : termsOf(labels).map(({ key, value }) => this.#labels.has(node, key, value));
  }
}
