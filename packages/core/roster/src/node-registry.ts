import { randomUUID } from "node:crypto";
import type { Documents, Transaction } from "@pi-controller/document";
import type { Network } from "@pi-controller/mesh";
import { type Clock, sleepUntilWoken } from "@pi-controller/runtime";
import {
  type Labels,
  MeshError,
  type NodeId,
  type NodeRecord,
  type NodeRegistration,
  siteOf,
  toNodeName,
} from "@pi-controller/schema";
import { announcementsCollection, nodesCollection } from "./collections.ts";
import { type NamedNode, type NodeDirectory, namingInForce } from "./directory.ts";
import {
  deleteEntry,
  entryIn,
  type Naming,
  namingOf,
  putEntry,
  registeredAt,
  splitLabels,
  toEntry,
  uniqueNodeName,
  withLabels,
} from "./entries.ts";
import { hostOf } from "./host-address.ts";
import { type EventsPort, isListed, type MembersPort } from "./ports.ts";

const DIAL_TIMEOUT_MS = 3_000;
/** How long to wait for a dialled peer to appear in the roster. */
const JOIN_TIMEOUT_MS = 10_000;

export interface NodeRegistryComponents {
  readonly network: Pick<Network, "self" | "dial">;
  readonly documents: Pick<Documents, "mesh">;
  readonly directory: NodeDirectory;
  readonly members: Pick<MembersPort, "has">;
  /** Whether an unclaimed peer answers at the address. */
  readonly isPending: (address: string) => Promise<boolean>;
  readonly events: EventsPort;
  readonly clock: Clock;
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
export interface SavedMachine extends Naming, Pick<NodeRecord, "address" | "id" | "macAddress"> {}

/** Adds and removes the roster's entries. A user's change of a name or a label is a signed edit, and not made here. */
export class NodeRegistry {
  readonly #components: NodeRegistryComponents;

  constructor(components: NodeRegistryComponents) {
    this.#components = components;
  }

  /** @throws MeshError NOT_FOUND */
  get(id: NodeId): NamedNode {
    const { directory, members } = this.#components;
    const node = directory.get(id);
    if (node !== undefined && isListed(node, members)) return node;
    throw new MeshError("NOT_FOUND", `Node ${id} not found`);
  }

  /** @param except the node that is to have it @throws MeshError ALREADY_EXISTS if another node or an app has the name */
  requireFreeName(name: string | undefined, except?: NodeId): void {
    requireFreeName(this.#components.directory.all(), name, except);
    if (name === undefined || !this.#components.reservedHostNames?.().includes(`${name}.local`)) return;
    throw new MeshError("ALREADY_EXISTS", `The name ${name} belongs to an app`, {
      fields: [{ field: "name", message: "an app has this name" }],
    });
  }

  /**
   * Adds a machine that runs no peer to the roster. If a member answers at the address, that member is returned as it is.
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
    this.requireFreeName(registration.name);
    const dialled = await this.#dial(registration.address);
    if (dialled !== undefined) {
      const created = this.#nodes().get(dialled) === undefined;
      return { record: await this.#waitUntilListed(dialled), created };
    }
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
  async restoreMachine({ address, id, macAddress, ...saved }: SavedMachine): Promise<void> {
    const { directory, documents } = this.#components;
    await documents.mesh.transact((transaction) => {
      if (transaction.get(nodesCollection, id) !== undefined) return;
      const name = uniqueNodeName(saved.name, id, namesOf(directory.allIn(transaction)));
      putEntry(transaction, toEntry(this.#newMachine({ address, id, macAddress }), { ...saved, name }));
    });
  }

  /** Replaces this node's first name and labels. Users' edits still apply. @throws MeshError NOT_FOUND; as `requireFreeName` */
  async describeSelf(naming: Naming, { correlationId }: RequestContext): Promise<void> {
    const { directory, documents, events, network } = this.#components;
    const { createdAt, displayName, id, kind } = this.get(network.self);
    this.requireFreeName(naming.name, id);
    const record = { id, kind, createdAt, updatedAt: this.#now() };
    const entry = directory.entries.sign(toEntry(record, { displayName, ...naming }));
    await documents.mesh.transact((transaction) => putEntry(transaction, entry));
    await directory.saveOwn(entry);
    const data = { name: naming.name, changed: ["name", "labels"] };
    events.emit("cluster.node.updated", { node: id, data, correlationId });
  }

  /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION when the revision is another one or the node is a member */
  async remove(id: NodeId, ifMatch: readonly string[] | undefined, context: RequestContext): Promise<void> {
    const { directory, documents } = this.#components;
    const node = this.get(id);
    if (ifMatch?.includes(directory.revisionOf(node)) === false) {
      const message = `${node.name} was changed in the meantime: reload it and try again`;
      throw new MeshError("FAILED_PRECONDITION", message, { reason: "STALE_REVISION" });
    }
    if (node.kind === "peer") {
      const message = `${node.name} is a member of the mesh: revoke it, or make it leave the mesh`;
      throw new MeshError("FAILED_PRECONDITION", message);
    }
    await documents.mesh.transact((transaction) => deleteEntry(transaction, id));
    this.#emitRemoved(node, context);
  }

  /**
   * Adds a newly admitted member before it adds itself, so that it gets the name that the admin chose, or else the name of
   * the machine that was registered at its address.
   */
  async admit(id: NodeId, wish: AdmissionWish): Promise<void> {
    const { directory, documents } = this.#components;
    await documents.mesh.transact((transaction) => {
      const others = directory.allIn(transaction).filter((node) => node.id !== id);
      const before = entryIn(transaction, id);
      // At another site, the same address belongs to another machine.
      const { site } = splitLabels(wish.labels ?? wish.tokenLabels ?? {}).labels;
      const neighbours = others.filter((node) => site === undefined || siteOf(node) === site);
      const registered = registeredAt(neighbours, wish.addresses);
      const known = { ...(registered && namingInForce(registered)), ...(before && namingOf(before)) };
      const taken = namesOf(others.filter((node) => node !== registered));
      const naming = {
        ...known,
        name: uniqueNodeName(wish.name ?? known.name ?? toNodeName(wish.ownName), id, taken),
        labels: withLabels(wish.labels ?? known.labels ?? {}, wish.tokenLabels ?? {}),
      };
      const updatedAt = this.#now();
      const createdAt = before?.record.createdAt ?? updatedAt;
      putEntry(transaction, toEntry({ id, kind: "peer", createdAt, updatedAt }, naming));
      if (registered !== undefined) deleteEntry(transaction, registered.id);
    });
  }

  /**
   * Merges a manually registered machine into the new member that now runs on it, keeping the machine's name and labels.
   *
   * @returns false when the member is not in the roster yet; then nothing was done
   */
  async merge(machine: NodeId, member: NodeId, context: RequestContext): Promise<boolean> {
    const { directory, documents } = this.#components;
    const merged = await documents.mesh.transact((transaction) => {
      const before = transaction.get(nodesCollection, member);
      const registered = directory.allIn(transaction).find(({ id }) => id === machine);
      // They may have been merged already, by their address.
      if (before === undefined || registered === undefined) return { before };
      putEntry(transaction, toEntry({ ...before, updatedAt: this.#now() }, namingInForce(registered)));
      deleteEntry(transaction, machine);
      return { before, registered };
    });
    if (merged.registered !== undefined) this.#emitRemoved(merged.registered, context);
    return merged.before !== undefined;
  }

  /** Removes every record of a former member. Does nothing if there is none. */
  async forget(id: NodeId, context: RequestContext): Promise<void> {
    const { directory, documents } = this.#components;
    const record = await documents.mesh.transact((transaction) => {
      const before = directory.allIn(transaction).find((node) => node.id === id);
      deleteEntry(transaction, id);
      transaction.delete(announcementsCollection, id);
      return before;
    });
    if (record !== undefined) this.#emitRemoved(record, context);
  }

  #emitRemoved({ id, name }: NodeRecord, { correlationId }: RequestContext): void {
    const { events } = this.#components;
    events.emit("cluster.node.removed", { node: id, data: { name }, correlationId });
  }

  async #dial(address: string): Promise<NodeId | undefined> {
    const { network, toMultiaddrs } = this.#components;
    const addresses = await toMultiaddrs(address);
    if (addresses.length === 0) return undefined;
    const result = await network.dial({ addresses }, DIAL_TIMEOUT_MS);
    return result.outcome === "connected" ? result.peer : undefined;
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
    const { address, labels = {}, macAddress } = registration;
    const all = this.#components.directory.allIn(transaction);
    const host = hostOf(address);
    const existing = all.find(
      (node) =>
        (macAddress !== undefined && node.macAddress === macAddress) ||
        (node.address !== undefined && node.address === host),
    );
    if (existing !== undefined) return { record: existing, created: false };
    requireFreeName(all, registration.name);
    const id = `manual-${randomUUID()}`;
    const name = registration.name ?? uniqueNodeName(toNodeName(host), id, namesOf(all));
    const entry = toEntry(this.#newMachine({ address: host, id, macAddress }), { name, labels });
    putEntry(transaction, entry);
    return { record: entry.record, created: true };
  }

  #newMachine({ address, id, macAddress }: Omit<SavedMachine, keyof Naming>) {
    const time = this.#now();
    const addresses = { ...(address && { address }), ...(macAddress && { macAddress }) };
    return { id, kind: "manual" as const, createdAt: time, updatedAt: time, ...addresses };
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

function namesOf(nodes: readonly NodeRecord[]): Set<string> {
  return new Set(nodes.map(({ name }) => name));
}
