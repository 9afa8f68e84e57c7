import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { Documents, Transaction } from "@pi-controller/document";
import type { Network } from "@pi-controller/mesh";
import { type Clock, sleepUntilWoken } from "@pi-controller/runtime";
import {
  type Labels,
  MeshError,
  type NodeId,
  type NodeRecord,
  type NodeRegistration,
  type NodeUpdate,
  toNodeName,
} from "@pi-controller/schema";
import { announcementsCollection, displayNamesCollection, nodesCollection } from "./collections.ts";
import { handOver, partLabels, putCalled, registeredAt, revisionOf, uniqueNodeName } from "./entries.ts";
import { hostOf } from "./host-address.ts";
import { type EventsPort, isListed, type MembersPort } from "./ports.ts";

const DIAL_TIMEOUT_MS = 3_000;
/** A peer that was dialled has joined when it stands in the roster; syncing takes a moment. */
const JOIN_TIMEOUT_MS = 10_000;

export interface NodeRegistryComponents {
  readonly network: Pick<Network, "self" | "dial">;
  readonly documents: Pick<Documents, "mesh">;
  readonly members: Pick<MembersPort, "has">;
  /** Whether a peer answers at an address that belongs to no mesh yet. */
  readonly isPending: (address: string) => Promise<boolean>;
  readonly events: EventsPort;
  readonly clock: Clock;
  /** Makes multiaddrs to dial from what a person typed. */
  readonly toMultiaddrs: (address: string) => Promise<readonly string[]>;
}

/** Who asks, as far as a use case cares. */
export interface RequestContext {
  readonly correlationId: string;
}

/** What somebody who admits a node wants it to be. */
export interface AdmissionWish {
  readonly name?: string | undefined;
  readonly labels?: Labels | undefined;
  /** What the node calls itself. */
  readonly ownName: string;
  /** Where it answers. */
  readonly addresses: readonly string[];
}

export type NodeRegistry = ReturnType<typeof nodeRegistry>;

/** Changes of the roster that people ask for. */
export function nodeRegistry(components: NodeRegistryComponents) {
  const { network, documents, members, isPending, events, clock, toMultiaddrs } = components;
  const nodes = () => documents.mesh.collection(nodesCollection);
  const now = () => new Date(clock.now()).toISOString();

  /** @throws MeshError NOT_FOUND */
  function get(id: NodeId): NodeRecord {
    return required(nodes().get(id), id);
  }

  /**
   * Enters a machine in the roster that runs no peer. Where a member answers at the address, it is that one.
   *
   * @returns its record, and whether it is new
   * @throws MeshError ALREADY_EXISTS when another node has the name, FAILED_PRECONDITION when a peer answers that has
   *   to be approved, UNAVAILABLE when a member answered and is not in the roster in time
   */
  async function register(
    registration: NodeRegistration,
    context: RequestContext,
  ): Promise<{ readonly record: NodeRecord; readonly created: boolean }> {
    requireFreeName(nodes().all(), registration.name);
    const dialled = await dial(registration.address);
    if (dialled !== undefined) return adopt(dialled, registration, context);
    if (await isPending(registration.address)) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        "This node is not part of a mesh yet: approve it in the list of nodes waiting for approval",
      );
    }
    const outcome = await documents.mesh.transact((transaction) => recordMachine(transaction, registration));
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

  /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION (revision), ALREADY_EXISTS (name) */
  async function update(
    id: NodeId,
    change: NodeUpdate,
    ifMatch: readonly string[] | undefined,
    { correlationId }: RequestContext,
  ): Promise<NodeRecord> {
    const { record, changed } = await documents.mesh.transact((transaction) => {
      const before = required(transaction.get(nodesCollection, id), id);
      requireRevision(before, ifMatch);
      requireFreeName(transaction.all(nodesCollection), change.name, id);
      const called = transaction.get(displayNamesCollection, id);
      const typed = change.labels ?? { ...before.labels, ...called?.labels };
      const { labels, texts } = partLabels(typed, called?.labels);
      const text = change.displayName === undefined ? called?.text : (change.displayName ?? undefined);
      const name = change.name ?? before.name;
      const fields = [
        ...(name === before.name ? [] : ["name"]),
        ...(text === called?.text ? [] : ["displayName"]),
        ...(isDeepStrictEqual([labels, texts], [before.labels, called?.labels ?? {}]) ? [] : ["labels"]),
      ];
      if (fields.length === 0) return { record: before, changed: fields };
      const after: NodeRecord = { ...before, name, labels, updatedAt: now() };
      // Always, so that the revision is another one.
      transaction.put(nodesCollection, id, after);
      putCalled(transaction, id, { text, labels: texts });
      return { record: after, changed: fields };
    });
    if (changed.length > 0) {
      events.emit("cluster.node.updated", { node: id, data: { name: record.name, changed }, correlationId });
    }
    return record;
  }

  /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION when the revision is another one or the node is a member */
  async function remove(
    id: NodeId,
    ifMatch: readonly string[] | undefined,
    context: RequestContext,
  ): Promise<void> {
    const record = await documents.mesh.transact((transaction) => {
      const before = required(transaction.get(nodesCollection, id), id);
      requireRevision(before, ifMatch);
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
    tellRemoved(record, context);
  }

  /**
   * Enters a member that was just admitted, before it does so itself: it shall be called what somebody wants it to be, or
   * what the machine was called that was registered at its address.
   */
  async function admit(id: NodeId, wish: AdmissionWish): Promise<void> {
    await documents.mesh.transact((transaction) => {
      const others = transaction.all(nodesCollection).filter((node) => node.id !== id);
      const before = transaction.get(nodesCollection, id);
      const registered = registeredAt(others, wish.addresses);
      const taken = new Set(others.filter((node) => node !== registered).map(({ name }) => name));
      const wanted = wish.name ?? before?.name ?? registered?.name ?? toNodeName(wish.ownName);
      const time = now();
      const typed = wish.labels === undefined ? undefined : partLabels(wish.labels);
      transaction.put(nodesCollection, id, {
        id,
        kind: "peer",
        name: uniqueNodeName(wanted, id, taken),
        labels: typed?.labels ?? before?.labels ?? registered?.labels ?? {},
        createdAt: before?.createdAt ?? time,
        updatedAt: time,
      });
      if (registered !== undefined) handOver(transaction, registered, id);
      if (typed !== undefined) {
        const { text } = transaction.get(displayNamesCollection, id) ?? {};
        putCalled(transaction, id, { text, labels: typed.texts });
      }
    });
  }

  /**
   * Makes one node of a machine that was registered by hand and the member that runs there now, under the name and labels
   * of the machine.
   *
   * @returns false when the member is not in the roster yet; then nothing was done
   */
  async function merge(machine: NodeId, member: NodeId, context: RequestContext): Promise<boolean> {
    const merged = await documents.mesh.transact((transaction) => {
      const before = transaction.get(nodesCollection, member);
      const registered = transaction.get(nodesCollection, machine);
      // It may have been found by its address already.
      if (before === undefined || registered === undefined) return { before };
      const { name, labels } = registered;
      const record = { ...before, name, labels, updatedAt: now() };
      transaction.put(nodesCollection, member, record);
      handOver(transaction, registered, member);
      return { before, registered };
    });
    if (merged.registered !== undefined) tellRemoved(merged.registered, context);
    return merged.before !== undefined;
  }

  /** Takes out of the roster what is there of a node that belongs to the mesh no more; nothing there is no error. */
  async function forget(id: NodeId, context: RequestContext): Promise<void> {
    const record = await documents.mesh.transact((transaction) => {
      const before = transaction.get(nodesCollection, id);
      transaction.delete(nodesCollection, id);
      transaction.delete(displayNamesCollection, id);
      transaction.delete(announcementsCollection, id);
      return before;
    });
    if (record !== undefined) tellRemoved(record, context);
  }

  function tellRemoved({ id, name }: NodeRecord, { correlationId }: RequestContext): void {
    events.emit("cluster.node.removed", { node: id, data: { name }, correlationId });
  }

  function required(record: NodeRecord | undefined, id: NodeId): NodeRecord {
    if (record !== undefined && isListed(record, members)) return record;
    throw new MeshError("NOT_FOUND", `Node ${id} not found`);
  }

  async function dial(address: string): Promise<NodeId | undefined> {
    const addresses = await toMultiaddrs(address);
    if (addresses.length === 0) return undefined;
    const result = await network.dial({ addresses }, DIAL_TIMEOUT_MS);
    return result.outcome === "connected" ? result.peer : undefined;
  }

  async function adopt(id: NodeId, registration: NodeRegistration, context: RequestContext) {
    const created = nodes().get(id) === undefined;
    const record = await joined(id);
    const { name, labels } = registration;
    if (name === undefined && labels === undefined) return { record, created };
    return { record: await update(id, { name, labels }, undefined, context), created };
  }

  async function joined(id: NodeId): Promise<NodeRecord> {
    const whenThere = (wake: () => void) =>
      nodes().observe(() => {
        if (nodes().get(id) !== undefined) wake();
      });
    if (nodes().get(id) === undefined) await sleepUntilWoken(clock, JOIN_TIMEOUT_MS, whenThere);
    const record = nodes().get(id);
    if (record !== undefined) return record;
    const message = `The node at this address (${id}) has not joined the mesh yet`;
    throw new MeshError("UNAVAILABLE", message, { retryAfterMs: JOIN_TIMEOUT_MS });
  }

  /** A machine that is in the roster already, by its address or its MAC address, is that node. */
  function recordMachine(transaction: Transaction, registration: NodeRegistration) {
    const { address, macAddress } = registration;
    const { labels, texts } = partLabels(registration.labels ?? {});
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
    const time = now();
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
    putCalled(transaction, id, { labels: texts });
    return { record, created: true };
  }

  return { get, register, update, remove, admit, merge, forget };
}

function requireFreeName(all: readonly NodeRecord[], name: string | undefined, except?: NodeId): void {
  if (name === undefined || !all.some((node) => node.name === name && node.id !== except)) return;
  throw new MeshError("ALREADY_EXISTS", `The name ${name} is already taken`, {
    fields: [{ field: "name", message: "this name is already taken" }],
  });
}

function requireRevision(record: NodeRecord, ifMatch: readonly string[] | undefined): void {
  if (ifMatch !== undefined && !ifMatch.includes(revisionOf(record))) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${record.name} was changed in the meantime: reload it and try again`,
    );
  }
}
