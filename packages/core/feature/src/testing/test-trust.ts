import type { Clock, NodeClock, TimeBasis, Unsubscribe } from "@pi-controller/runtime";
import type { AccessModel, NodeId, Rule } from "@pi-controller/schema";
import type { MeshContext } from "../index.ts";
import type { TestSignatures } from "./test-signatures.ts";

type Trust = MeshContext["trust"];

interface Observer {
  readonly clock: Clock;
  readonly timeBasis: TimeBasis;
}

/** The members and roles of a test mesh, without signed statements. A change reaches all nodes at once. */
export class TestTrust {
  readonly #users: TestSignatures;
  readonly #accessModel: AccessModel;
  readonly #members = new Map<
    NodeId,
    { readonly node: NodeId; readonly issuedAt: string; readonly admittedBy: { readonly kind: "authority" } }
  >();
  readonly #revocations = new Map<NodeId, { readonly node: NodeId }>();
  readonly #roles = new Map<string, { readonly name: string; readonly rules: readonly Rule[] }>();
  readonly #knownMembers = new Map<NodeId, readonly NodeId[] | undefined>();

  constructor(users: TestSignatures, accessModel: AccessModel) {
    this.#users = users;
    this.#accessModel = accessModel;
  }

  admit(node: NodeId, atMs: number): void {
    this.#members.set(node, {
      node,
      issuedAt: new Date(atMs).toISOString(),
      admittedBy: { kind: "authority" },
    });
    this.#users.notify();
  }

  revoke(node: NodeId): void {
    this.#members.delete(node);
    this.#revocations.set(node, { node });
    this.#users.removeNode(node);
  }

  /** @param rules undefined deletes the role */
  setRole(name: string, rules: readonly Rule[] | undefined): void {
    if (rules === undefined) this.#roles.delete(name);
    else this.#roles.set(name, { name, rules });
    this.#users.notify();
  }

  /** @param members undefined for all */
  setKnownMembers(node: NodeId, members: readonly NodeId[] | undefined): void {
    this.#knownMembers.set(node, members);
    this.#users.notify();
  }

  knows(observer: NodeId, member: NodeId): boolean {
    return this.#knownMembers.get(observer)?.includes(member) ?? true;
  }

  /** @param signal ends the calls of observers */
  forNode(self: NodeId, node: Observer, signal: AbortSignal): Trust {
    const now = () => node.clock.now();
    const isKnown = () => node.timeBasis !== "unknown";
    const clock: NodeClock = {
      now,
      nowAt: now,
      status: () => ({ basis: node.timeBasis, behindByMs: 0 }),
      isKnown,
      isSteady: isKnown,
      retentionNow: () => (isKnown() ? now() : 0),
      // Features also poll, and a test sets `timeBasis` directly.
      observe: () => () => {},
    };
    let cached: { readonly version: object; readonly view: Trust["view"] } | undefined;
    const currentView = (): Trust["view"] => {
      const version = this.#users.view;
      if (cached?.version !== version) cached = { version, view: this.#viewOf(self) };
      return cached.view;
    };
    return {
      // Features use only its `NodeClock` port.
      clock: clock as unknown as Trust["clock"],
      now,
      observe: (listener): Unsubscribe =>
        this.#users.observe(() => {
          if (!signal.aborted) listener(currentView());
        }),
      get view() {
        return currentView();
      },
    };
  }

  /** Has only the parts and fields that need no keys. */
  #viewOf(self: NodeId): Trust["view"] {
    return {
      meshId: "test-mesh",
      meshName: "home",
      accessModel: this.#accessModel,
      members: new Map([...this.#members].filter(([node]) => this.knows(self, node))),
      revocations: new Map(this.#revocations),
      roles: new Map(this.#roles),
      users: new Map(),
      tokenLabelsOf: () => ({}),
    } as unknown as Trust["view"];
  }
}
