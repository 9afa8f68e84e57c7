import { addressesOf, type JoinTarget, lookUpHost, parseJoinTarget } from "@pi-controller/mesh";
import { plainAddress, RecentMap, type Unsubscribe } from "@pi-controller/runtime";
import {
  describeNetworkError,
  type EnrolmentKnock,
  MeshError,
  type NodeId,
  type PendingNode,
} from "@pi-controller/schema";
import { fingerprintOf, fromBase64Url, verifyEncodedSignature } from "../../crypto/index.ts";
import { requestLimit } from "../../limits/attempts.ts";
import { joinRequestBytes } from "../protocol/transcript.ts";
import type { Contacts } from "./contacts.ts";
import { greet } from "./exchange.ts";
import { joinTokenState } from "./join-tokens.ts";
import type { EnrolmentComponents } from "./types.ts";

/** Limit on nodes looked up by address; the oldest is evicted first. */
const MAX_LOOKED_UP = 64;
const LOOKED_UP_FOR_MS = 10 * 60_000;

/** A pending node's own description, and its addresses. */
export type PendingNodeReport = Pick<
  PendingNode,
  "id" | "name" | "addresses" | "joinToken" | "macAddresses" | "acceptsLogin"
>;

interface Note {
  readonly foundAt: string;
  problem: string | null;
}

/** A bounded list of discovered or looked-up nodes awaiting admission, with the result of the last attempt. */
export class PendingList {
  readonly #components: EnrolmentComponents;
  readonly #lookedUp = new Map<NodeId, { readonly report: PendingNodeReport; readonly expiresMs: number }>();
  readonly #notes = new Map<NodeId, Note>();

  constructor(components: EnrolmentComponents) {
    this.#components = components;
  }

  /** Tracks discovery events until the returned function is called. */
  follow(): Unsubscribe {
    const stop = this.#components.discovery?.observe(({ kind, peer }) => {
      if (kind === "found") this.#noteOf(peer.peer);
      else if (!this.#lookedUp.has(peer.peer)) this.#notes.delete(peer.peer);
    });
    return () => stop?.();
  }

  all(): PendingNode[] {
    this.#dropExpired();
    const reports = new Map<NodeId, PendingNodeReport>();
    for (const { report } of this.#lookedUp.values()) reports.set(report.id, report);
    for (const found of this.#components.discovery?.pending() ?? []) {
      const { peer: id, name, joinToken = null, macAddresses = [] } = found;
      const addresses = [...new Set([...found.addresses, ...(reports.get(id)?.addresses ?? [])])];
      reports.set(id, {
        id,
        name,
        addresses,
        joinToken,
        macAddresses: [...macAddresses],
        ...loginFlagOf(found),
      });
    }
    return [...reports.values()].map((report) => this.#shown(report));
  }

  get(id: NodeId): PendingNode | undefined {
    return this.all().find((node) => node.id === id);
  }

  /** Adds a node that was found by address rather than by discovery. */
  add(report: PendingNodeReport): PendingNode {
    this.#dropExpired();
    this.#lookedUp.delete(report.id);
    const expiresMs = this.#components.clock.monotonic() + LOOKED_UP_FOR_MS;
    this.#lookedUp.set(report.id, { report, expiresMs });
    const [oldest] = this.#lookedUp.keys();
    if (oldest !== undefined && this.#lookedUp.size > MAX_LOOKED_UP) this.forget(oldest);
    return this.get(report.id) ?? this.#shown(report);
  }

  /** @param problem user-facing reason why the node was not admitted, or null */
  note(id: NodeId, problem: string | null): void {
    const note = this.#notes.get(id);
    if (note !== undefined) note.problem = problem;
  }

  /** Removes a node. It reappears if it is still announcing itself. */
  forget(id: NodeId): void {
    this.#lookedUp.delete(id);
    this.#notes.delete(id);
  }

  #shown(report: PendingNodeReport): PendingNode {
    const { foundAt, problem } = this.#noteOf(report.id);
    return { ...report, fingerprint: fingerprintOf(report.id), foundAt, problem };
  }

  #noteOf(id: NodeId): Note {
    const foundAt = new Date(this.#components.clock.now()).toISOString();
    const note = this.#notes.get(id) ?? { foundAt, problem: null };
    this.#notes.set(id, note);
    return note;
  }

  #dropExpired(): void {
    const nowMs = this.#components.clock.monotonic();
    for (const [id, { expiresMs }] of this.#lookedUp) {
      if (nowMs >= expiresMs) this.forget(id);
    }
  }
}

/**
 * Looks for a pending node at a given address.
 *
 * @param address multiaddr, host or host:port of its mesh port
 * @throws MeshError INVALID_ARGUMENT naming `address`, NOT_FOUND if no pending node responds
 */
export async function lookUpPending(
  components: EnrolmentComponents & { readonly contacts: Contacts; readonly pending: PendingList },
  address: string,
): Promise<PendingNode> {
  const { clock, contacts, pending, trust } = components;
  const addresses = await resolve(address);
  try {
    return await contacts.reach({ addresses }, async (contact) => {
      const { answer } = await greet(clock, contact, trust.view.meshId);
      const { joinToken, name } = answer;
      const found = { id: contact.pending, name, joinToken, addresses: addresses.map(withoutPeerId) };
      return pending.add({ ...found, ...loginFlagOf(answer) });
    });
  } catch (error) {
    if (!(error instanceof MeshError) || error.code === "RESOURCE_EXHAUSTED") throw error;
    const message = `No pending node found at ${address}: ${error.message}`;
    throw new MeshError("NOT_FOUND", message, { cause: error });
  }
}

function loginFlagOf(node: {
  readonly acceptsLogin?: boolean | undefined;
}): Pick<PendingNode, "acceptsLogin"> {
  return node.acceptsLogin === true ? { acceptsLogin: true } : {};
}

/** Uses the system resolver, which may include mDNS. */
async function resolve(address: string): Promise<readonly string[]> {
  const target = parse(address.trim());
  try {
    const addresses = addressesOf(target, target.kind === "host" ? await lookUpHost(target.host) : []);
    if (addresses.length > 0) return addresses;
  } catch (error) {
    const message = `Cannot reach ${address}: ${describeNetworkError(error)}`;
    throw new MeshError("NOT_FOUND", message, { cause: error });
  }
  throw new MeshError("NOT_FOUND", `Could not resolve the host name in ${address}`);
}

function parse(address: string): JoinTarget {
  // People paste the address of the Pi's page, whose port is not that of the mesh.
  const host = /^https?:\/\//i.test(address) ? URL.parse(address)?.hostname : undefined;
  try {
    return parseJoinTarget(host ?? address);
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    const message = "must be a host name or IP address, with or without :port, or a multiaddr";
    const fields = [{ field: "address", message }];
    throw new MeshError("INVALID_ARGUMENT", `Invalid address: ${message}`, { fields, cause: error });
  }
}

function withoutPeerId(address: string): string {
  return address.replace(/\/p2p\/[^/]+$/, "");
}

/** Limit on nodes whose last join request is remembered; the oldest is evicted first. */
const MAX_NODES = 256;
/** A node whose clock was set back is accepted again after this time. */
const REMEMBERED_MS = 10 * 60_000;
const TOO_MANY = "Too many join requests";

/**
 * @param address the sender's address
 * @throws MeshError RESOURCE_EXHAUSTED with `retryAfterMs`; PERMISSION_DENIED, without revealing why, if no valid token
 *   signed the request or it is not newer than the node's previous one
 */
type JoinRequestVerifier = (knock: EnrolmentKnock, address: string) => PendingNodeReport;

/** Verifies the join requests (knocks) of nodes that have a join token, before this member spends a dial on them. */
export function joinRequestVerifier({
  clock,
  trust,
}: Pick<EnrolmentComponents, "clock" | "trust">): JoinRequestVerifier {
  const limit = requestLimit({ perSecond: 0.2, burst: 5 }, { perSecond: 2, burst: 20 }, TOO_MANY);
  const lastRequests = new RecentMap<NodeId, { readonly atMs: number; readonly heardMs: number }>(MAX_NODES);

  return (knock, address) => {
    const nowMs = clock.monotonic();
    limit(address, nowMs);
    if (!isGenuine(knock) || !isNew(knock, nowMs)) {
      throw new MeshError(
        "PERMISSION_DENIED",
        "The join request is a replay, or is not signed with a valid join token",
      );
    }
    const { node, name, joinToken } = knock;
    // The sender's address is known to lead to the node. At another site, its other ones may not.
    const isSender = (multiaddr: string) => Number(multiaddr.split("/")[2] === plainAddress(address));
    const addresses = knock.addresses.toSorted((one, other) => isSender(other) - isSender(one));
    return { id: node, name, joinToken, addresses };
  };

  function isGenuine(knock: EnrolmentKnock): boolean {
    const token = trust.view.joinTokens.get(knock.joinToken);
    if (token === undefined) return false;
    const key = fromBase64Url(token.publicKey, 32);
    const state = joinTokenState(token, trust.view.usesOf(token.id), trust.now());
    // A node whose admission was interrupted may have used up the token itself.
    const isItsOwn = trust.view.members.get(knock.node)?.admittedBy.token === token.id;
    return (
      (state === "valid" || isItsOwn) && verifyEncodedSignature(key, joinRequestBytes(knock), knock.signature)
    );
  }

  function isNew({ at, node }: EnrolmentKnock, nowMs: number): boolean {
    const atMs = Date.parse(at);
    const last = lastRequests.get(node);
    if (last !== undefined && nowMs - last.heardMs < REMEMBERED_MS && atMs <= last.atMs) return false;
    lastRequests.set(node, { atMs, heardMs: nowMs });
    return true;
  }
}
