import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { NodeStatuses } from "@pi-controller/feature/node-status";
import { type EditRecord, MAIN, ResourceStore } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { defineResource } from "@pi-controller/procedures/resource";
import { labelMatcher } from "@pi-controller/roster";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { AppsContext } from "../context.ts";
import { formerInvitations } from "../migrations/records.ts";
import type { AppsPorts } from "../ports.ts";
import {
  type AppRecord,
  type Invitation,
  type InvitationSpec,
  invitationSchema,
  termsOf,
} from "../records.ts";

const mayDeploy = { verb: "create", resource: "apps" } as const;

/** It is in no contract, because it only follows the changes of an app. */
export const appInvitations = defineResource({
  kind: "app-invitations",
  noun: "app invitation",
  limit: 10_000,
  page: "apps",
  spec: invitationSchema,
  verbs: [],
  rights: { get: { verb: "get", resource: "apps", name: "name" }, save: mayDeploy, delete: mayDeploy },
});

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

/** The newest invitation of each app that this node has accepted. */
export class Invitations implements Service {
  readonly name = "app invitations";
  readonly store: ResourceStore<InvitationSpec>;
  /** An invitation's `copy` serves as its digest there. */
  readonly statuses: NodeStatuses;
  readonly #context: AppsContext;
  readonly #labels: AppsPorts["labels"];
  readonly #onChange: () => void;
  readonly #subscriptions = new Subscriptions();

  constructor(context: AppsContext, labels: AppsPorts["labels"], onChange: () => void) {
    this.#context = context;
    this.#labels = labels;
    this.#onChange = onChange;
    this.statuses = new NodeStatuses(context, { name: appInvitations.kind });
    this.store = new ResourceStore(context, appInvitations, {
      isDeletion: ({ isWithdrawn }) => isWithdrawn,
      rightsOf: (name, spec) => [spec?.isWithdrawn ? { verb: "delete", resource: "apps", name } : mayDeploy],
      describe: ({ isWithdrawn, name }) =>
        `${isWithdrawn ? "End of the deployment" : "Deployment"} of app ${name} to nodes with its labels`,
      // The next invitation then replaces all concurrent ones.
      present: () => ({}),
      saveAgain: (name, spec, call) => (spec ? this.store.save(spec, call) : this.withdraw(name, call)),
      backup: false,
      formerly: formerInvitations,
    });
  }

  async start(): Promise<void> {
    const notify = (): void => {
      if (this.hasAny()) this.#onChange();
    };
    this.#subscriptions.add(this.store.observe(notify), this.#labels().observe(notify));
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
  }

  hasAny(): boolean {
    return this.store.log.ids().length > 0;
  }

  /** Takes in the labels and invitations that have arrived. */
  async adopt(): Promise<void> {
    await this.#labels().adopt();
    await this.store.log.adopt();
  }

  get(name: string): Invitation | undefined {
    const stored = this.store.find(name);
    return stored && { ...stored.spec, version: stored.version };
  }

  /** Whether an app's invitation has a valid signature, and so is not up for review. */
  async isSigned(name: string): Promise<boolean> {
    const { log } = this.store;
    const [winner] = log.headsOf({ id: name, part: MAIN });
    return winner !== undefined && (await log.problemOf(winner)) === undefined;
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
  ): Promise<EditRecord | undefined> {
    const { name } = record;
    const last = before && this.for(before);
    const chosen = downNodes === undefined ? last : this.#chosen(record, downNodes);
    if (chosen === undefined || (downNodes === undefined && last?.isWithdrawn === true)) return undefined;
    const lastImages = undo === null ? (this.get(name)?.imagesVersion ?? 0) : 0;
    return this.store.prepare(
      {
        name,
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
      { leastVersion: record.version },
    );
  }

  /** Stores an invitation that the user or a signed step has given, unless a newer one is known. */
  publish(invitation: object): Promise<void> {
    return this.store.log.publish(invitation, { isTrusted: true });
  }

  /** No further node deploys the app. @throws MeshError PERMISSION_DENIED */
  async withdraw(name: string, call: CallContext): Promise<void> {
    const last = this.get(name);
    if (last === undefined || last.isWithdrawn) return;
    await this.publish(await this.store.prepare({ ...last, isWithdrawn: true }, call));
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
      : termsOf(labels).map(({ key, value }) => this.#labels().has(node, key, value));
  }
}
