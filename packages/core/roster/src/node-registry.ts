import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { Documents, Transaction } from "@pi-controller/document";
import type { Network } from "@pi-controller/mesh";
import { type Clock, type Logger, sleepUntilWoken } from "@pi-controller/runtime";
import {
  type Labels,
  MeshError,
  type NodeId,
  type NodeRecord,
  type NodeRegistration,
  type NodeUpdate,
  siteOf,
  toNodeName,
} from "@pi-controller/schema";
import { announcementsCollection, displayNamesCollection, nodesCollection } from "./collections.ts";
import {
  addLabels,
  handOver,
  nodeRevision,
  putDisplayNames,
  registeredAt,
  splitLabels,
  uniqueNodeName,
} from "./entries.ts";
import { hostOf } from "./host-address.ts";
import { type EventsPort, isListed, type MembersPort } from "./ports.ts";

const DIAL_TIMEOUT_MS = 3_000;
/** How long to wait for a dialled peer to appear in the roster. */
const JOIN_TIMEOUT_MS = 10_000;

export interface NodeRegistryComponents {
  readonly network: Pick<Network, "self" | "dial">;
  readonly documents: Pick<Documents, "mesh">;
  readonly members: Pick<MembersPort, "has">;
  /** Whether an unclaimed peer answers at the address. */
  readonly isPending: (address: string) => Promise<boolean>;
  readonly events: EventsPort;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Resolves a host name or address, as a user typed it, to multiaddrs. */
  readonly toMultiaddrs: (address: string) => Promise<readonly string[]>;
  /** The host names of apps, which no node may be named after. Defaults to none. */
  readonly reservedHostNames?: (() => readonly string[]) | undefined;
}

export interface RequestContext {
  readonly correlationId: string;
}

/** The name and labels that an admin chose for a new member, and what the member reported. */
export interface AdmissionWish {
  readonly name?: string | undefined;
  readonly labels?: Labels | undefined;
  /** Unlike `labels`, these are added to those that it has. */
  readonly tokenLabels?: Labels | undefined;
  /** The name that the node proposed. */
  readonly ownName: string;
  /** The node's multiaddrs. */
  readonly addresses: readonly string[];
}

/** A machine that runs no peer, as a backup has it. */
export interface SavedMachine extends Pick<NodeRecord, "address" | "id" | "macAddress" | "name"> {
  readonly displayName?: string | undefined;
  /** As the user typed them. */
  readonly labels: Labels;
}

/** Reads and changes the roster on behalf of users. */
export class NodeRegistry {
  readonly #components: NodeRegistryComponents;

  constructor(components: NodeRegistryComponents) {
    this.#components = components;
  }

  /** @throws MeshError NOT_FOUND */
  get(id: NodeId): NodeRecord {
    return this.#requireListed(this.#nodes().get(id), id);
  }

  /**
   * Adds a machine that runs no peer to the roster. If a member answers at the address, that member is used instead.
   *
   * @returns its record, and whether it is new
   * @throws MeshError ALREADY_EXISTS when another node has the name, FAILED_PRECONDITION when a peer answers that has
   *   to be approved, UNAVAILABLE when a member answered and is not in the roster in time
   */
  async register(
    registration: NodeRegistration,
    context: RequestContext,
  ): Promise<{ readonly record: NodeRecord; readonly created: boolean }> {
    const { documents, events, isPending } = this.#components;
    requireFreeName(this.#nodes().all(), registration.name);
    this.#requireUnreserved(registration.name);
    const dialled = await this.#dial(registration.address);
    if (dialled !== undefined) return this.#adopt(dialled, registration, context);
    if (await isPending(registration.address)) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        "This node is not part of a mesh yet: approve it in the list of nodes waiting for approval",
      );
    }
    const outcome = await documents.mesh.transact((transaction) =>
      this.#recordMachine(transaction, registration),
    );
    if (outcome.created) {
      const { id, name, kind } = outcome.record;
      events.emit("cluster.node.added", {
        node: id,
        data: { name, kind },
        correlationId: context.correlationId,
      });
    }
    return outcome;
  }

  /** Puts a saved machine back under its id, unless the roster has it. Unlike `register`, it contacts nothing. */
  async restoreMachine({ address, displayName, id, macAddress, ...saved }: SavedMachine): Promise<void> {
    const { labels, texts } = splitLabels(saved.labels);
    const time = this.#now();
    await this.#components.documents.mesh.transact((transaction) => {
      if (transaction.get(nodesCollection, id) !== undefined) return;
      const taken = new Set(transaction.all(nodesCollection).map(({ name }) => name));
      transaction.put(nodesCollection, id, {
        id,
        kind: "manual",
        name: uniqueNodeName(saved.name, id, taken),
        labels,
        createdAt: time,
        updatedAt: time,
        ...(address === undefined ? {} : { address }),
        ...(macAddress === undefined ? {} : { macAddress }),
      });
      putDisplayNames(transaction, id, { text: displayName, labels: texts });
    });
  }

  /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION (revision), ALREADY_EXISTS (name) */
  async update(
    id: NodeId,
    change: NodeUpdate,
    ifMatch: readonly string[] | undefined,
    { correlationId }: RequestContext,
  ): Promise<NodeRecord> {
    const { documents, events } = this.#components;
    const { record, changed } = await documents.mesh.transact((transaction) => {
      const before = this.#requireListed(transaction.get(nodesCollection, id), id);
      requireRevision(transaction, before, ifMatch);
      requireFreeName(transaction.all(nodesCollection), change.name, id);
      if (change.name !== before.name) this.#requireUnreserved(change.name);
      const display = transaction.get(displayNamesCollection, id);
      const typed = change.labels ?? { ...before.labels, ...display?.labels };
      const { labels, texts } = splitLabels(typed, display?.labels);
      const text = change.displayName === undefined ? display?.text : (change.displayName ?? undefined);
      const name = change.name ?? before.name;
      const fields = [
        ...(name === before.name ? [] : ["name"]),
        ...(text === display?.text ? [] : ["displayName"]),
        ...(isDeepStrictEqual([labels, texts], [before.labels, display?.labels ?? {}]) ? [] : ["labels"]),
      ];
      if (fields.length === 0) return { record: before, changed: fields };
      // A needless write could win over a concurrent change of the name or the labels.
      const isSame = name === before.name && isDeepStrictEqual(labels, before.labels);
      const after: NodeRecord = isSame ? before : { ...before, name, labels, updatedAt: this.#now() };
      if (!isSame) transaction.put(nodesCollection, id, after);
      putDisplayNames(transaction, id, { text, labels: texts });
      return { record: after, changed: fields };
    });
    if (changed.length > 0) {
      events.emit("cluster.node.updated", { node: id, data: { name: record.name, changed }, correlationId });
    }
    return record;
  }

  /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION when the revision is another one or the node is a member */
  async remove(id: NodeId, ifMatch: readonly string[] | undefined, context: RequestContext): Promise<void> {
    const { documents } = this.#components;
    const record = await documents.mesh.transact((transaction) => {
      const before = this.#requireListed(transaction.get(nodesCollection, id), id);
      requireRevision(transaction, before, ifMatch);
      if (before.kind === "peer") {
        throw new MeshError(
          "FAILED_PRECONDITION",
          `${before.name} is a member of the mesh: revoke it, or make it leave the mesh`,
        );
      }
      transaction.delete(nodesCollection, id);
      transaction.delete(displayNamesCollection, id);
      return before;
    });
    this.#emitRemoved(record, context);
  }

  /**
   * Adds a newly admitted member before it adds itself, so that it gets the name that the admin chose, or else the name of
   * the machine that was registered at its address.
   */
  async admit(id: NodeId, wish: AdmissionWish): Promise<void> {
    const { documents } = this.#components;
    const admitted = await documents.mesh.transact((transaction) => {
      const others = transaction.all(nodesCollection).filter((node) => node.id !== id);
      const before = transaction.get(nodesCollection, id);
      const typed = wish.labels === undefined ? undefined : splitLabels(wish.labels);
      // At another site, the same address belongs to another machine.
      const site = (typed ?? splitLabels(wish.tokenLabels ?? {})).labels.site;
      const neighbours = others.filter((node) => site === undefined || siteOf(node) === site);
      const registered = registeredAt(neighbours, wish.addresses);
      const taken = new Set(others.filter((node) => node !== registered).map(({ name }) => name));
      const wanted = wish.name ?? before?.name ?? registered?.name ?? toNodeName(wish.ownName);
      const time = this.#now();
      const record: NodeRecord = {
        id,
        kind: "peer",
        name: uniqueNodeName(wanted, id, taken),
        labels: typed?.labels ?? before?.labels ?? registered?.labels ?? {},
        createdAt: before?.createdAt ?? time,
        updatedAt: time,
      };
      transaction.put(nodesCollection, id, record);
      if (registered !== undefined) handOver(transaction, registered, id);
      if (typed !== undefined) {
        const { text } = transaction.get(displayNamesCollection, id) ?? {};
        putDisplayNames(transaction, id, { text, labels: typed.texts });
      }
      return addLabels(transaction, record, wish.tokenLabels ?? {});
    });
    this.#defend(admitted);
  }

  /**
   * A new member that does not get the roster in time adds itself, and its entry may win over the admin's. It announces
   * itself right after that, so this is the moment to put the admin's entry back.
   */
  #defend(admitted: NodeRecord): void {
    const { documents, logger } = this.#components;
    const { id } = admitted;
    const announcements = documents.mesh.collection(announcementsCollection);
    if (announcements.get(id) !== undefined) return;
    const restore = (transaction: Transaction) => {
      const found = transaction.get(nodesCollection, id);
      const isUnedited = found !== undefined && found.createdAt === found.updatedAt;
      if (!isUnedited || found.createdAt === admitted.createdAt) return;
      // The node's own entry has the labels from its card.
      const labels = { ...found.labels, ...admitted.labels };
      transaction.put(nodesCollection, id, { ...admitted, labels, updatedAt: this.#now() });
    };
    const unsubscribe = announcements.observe(() => {
      if (announcements.get(id) === undefined) return;
      unsubscribe();
      documents.mesh.transact(restore).catch((error: unknown) => {
        logger.warn({ node: id, error }, "Could not restore the name and labels of a new node");
      });
    });
  }

  /**
   * Merges a manually registered machine into the member that now runs on it, keeping the machine's name and labels.
   *
   * @returns false when the member is not in the roster yet; then nothing was done
   */
  async merge(machine: NodeId, member: NodeId, context: RequestContext): Promise<boolean> {
    const { documents } = this.#components;
    const merged = await documents.mesh.transact((transaction) => {
      const before = transaction.get(nodesCollection, member);
      const registered = transaction.get(nodesCollection, machine);
      // They may have been merged already, by their address.
      if (before === undefined || registered === undefined) return { before };
      const { name, labels } = registered;
      const record = { ...before, name, labels, updatedAt: this.#now() };
      transaction.put(nodesCollection, member, record);
      handOver(transaction, registered, member);
      return { before, registered };
    });
    if (merged.registered !== undefined) this.#emitRemoved(merged.registered, context);
    return merged.before !== undefined;
  }

  /** Removes every record of a former member. Does nothing if there is none. */
  async forget(id: NodeId, context: RequestContext): Promise<void> {
    const { documents } = this.#components;
    const record = await documents.mesh.transact((transaction) => {
      const before = transaction.get(nodesCollection, id);
      transaction.delete(nodesCollection, id);
      transaction.delete(displayNamesCollection, id);
      transaction.delete(announcementsCollection, id);
      return before;
    });
    if (record !== undefined) this.#emitRemoved(record, context);
  }

  #emitRemoved({ id, name }: NodeRecord, { correlationId }: RequestContext): void {
    const { events } = this.#components;
    events.emit("cluster.node.removed", { node: id, data: { name }, correlationId });
  }

  #requireListed(record: NodeRecord | undefined, id: NodeId): NodeRecord {
    const { members } = this.#components;
    if (record !== undefined && isListed(record, members)) return record;
    throw new MeshError("NOT_FOUND", `Node ${id} not found`);
  }

  async #dial(address: string): Promise<NodeId | undefined> {
    const { network, toMultiaddrs } = this.#components;
    const addresses = await toMultiaddrs(address);
    if (addresses.length === 0) return undefined;
    const result = await network.dial({ addresses }, DIAL_TIMEOUT_MS);
    return result.outcome === "connected" ? result.peer : undefined;
  }

  async #adopt(id: NodeId, registration: NodeRegistration, context: RequestContext) {
    const created = this.#nodes().get(id) === undefined;
    const record = await this.#waitUntilListed(id);
    const { name, labels } = registration;
    if (name === undefined && labels === undefined) return { record, created };
    return { record: await this.update(id, { name, labels }, undefined, context), created };
  }

  async #waitUntilListed(id: NodeId): Promise<NodeRecord> {
    const { clock } = this.#components;
    const onceListed = (wake: () => void) =>
      this.#nodes().observe(() => {
        if (this.#nodes().get(id) !== undefined) wake();
      });
    if (this.#nodes().get(id) === undefined) await sleepUntilWoken(clock, JOIN_TIMEOUT_MS, onceListed);
    const record = this.#nodes().get(id);
    if (record !== undefined) return record;
    const message = `The node at this address (${id}) has not joined the mesh yet`;
    throw new MeshError("UNAVAILABLE", message, { retryAfterMs: JOIN_TIMEOUT_MS });
  }

  /** Returns the existing record if the roster has the machine's address or MAC address already. */
  #recordMachine(transaction: Transaction, registration: NodeRegistration) {
    const { address, macAddress } = registration;
    const { labels, texts } = splitLabels(registration.labels ?? {});
    const all = transaction.all(nodesCollection);
    const host = hostOf(address);
    const existing = all.find(
      (node) =>
        (macAddress !== undefined && node.macAddress === macAddress) ||
        (node.address !== undefined && node.address === host),
    );
    if (existing !== undefined) return { record: existing, created: false };
    requireFreeName(all, registration.name);
    const id = `manual-${randomUUID()}`;
    const time = this.#now();
    const record: NodeRecord = {
      id,
      kind: "manual",
      name: registration.name ?? uniqueNodeName(toNodeName(host), id, new Set(all.map(({ name }) => name))),
      labels,
      createdAt: time,
      updatedAt: time,
      address: host,
      ...(macAddress === undefined ? {} : { macAddress }),
    };
    transaction.put(nodesCollection, id, record);
    putDisplayNames(transaction, id, { labels: texts });
    return { record, created: true };
  }

  #requireUnreserved(name: string | undefined): void {
    if (name === undefined || !this.#components.reservedHostNames?.().includes(`${name}.local`)) return;
    throw new MeshError("ALREADY_EXISTS", `The name ${name} belongs to an app`, {
      fields: [{ field: "name", message: "an app has this name" }],
    });
  }

  #nodes() {
    return this.#components.documents.mesh.collection(nodesCollection);
  }

  #now(): string {
    return new Date(this.#components.clock.now()).toISOString();
  }
}

function requireFreeName(all: readonly NodeRecord[], name: string | undefined, except?: NodeId): void {
  if (name === undefined || !all.some((node) => node.name === name && node.id !== except)) return;
  throw new MeshError("ALREADY_EXISTS", `The name ${name} is already taken`, {
    fields: [{ field: "name", message: "this name is already taken" }],
  });
}

function requireRevision(
  transaction: Transaction,
  record: NodeRecord,
  ifMatch: readonly string[] | undefined,
): void {
  const revision = nodeRevision(record, transaction.get(displayNamesCollection, record.id));
  if (ifMatch !== undefined && !ifMatch.includes(revision)) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${record.name} was changed in the meantime: reload it and try again`,
      { reason: "STALE_REVISION" },
    );
  }
}
