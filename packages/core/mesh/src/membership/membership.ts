import {
  type Clock,
  Emitter,
  type Logger,
  limitedLogger,
  type Random,
  type Service,
  SingleTimer,
  Subscriptions,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { type MembershipState, MeshError, type NodeId } from "@pi-controller/schema";
import type { ConnectionGater } from "../gating/ports.ts";
import { encodeJson } from "../json-payload.ts";
import type { Gossip, GossipMessage, Network, NetworkEvent } from "../network.ts";
import type { SelfReportSigner } from "./local-member.ts";
import { type Member, type MemberChange, VERSION_LIMIT } from "./member.ts";
import { MembershipRpc } from "./membership-rpc.ts";
import { decode, newsSchema, type ProbeMessage } from "./messages.ts";
import { Swim } from "./swim.ts";
import type { SwimEffect, SwimInput } from "./swim-types.ts";

const TOPIC = "membership";
/** Time allowed to connect, or to find out that the peer is gone. */
const DIAL_TIMEOUT_MS = 1_000;
/** How long `leave` waits for acknowledgements. */
const LEAVE_TIMEOUT_MS = 500;
/** Rate-limits the log, because a peer that sends garbage sends a lot of it. */
const LOG_PERIOD_MS = 10_000;
/** Maximum number of neighbours notified directly on leaving. They inform the rest. */
const MAX_LEAVE_RECIPIENTS = 64;

/** This peer's view of one member. */
export interface MemberView {
  readonly id: NodeId;
  readonly state: MembershipState;
  /** When this peer saw it enter the state: wall clock, ms since 1970. */
  readonly sinceMs: number;
  readonly incarnation: number;
  readonly bootEpoch: number;
  /** Last sign of life: wall clock, ms since 1970; null when there was none since this peer started. */
  readonly lastHeardMs: number | null;
  /** The same on the monotonic clock, for computing ages. */
  readonly lastHeardMonotonicMs: number | null;
}

export interface MembershipChange {
  readonly id: NodeId;
  readonly previous: MembershipState;
  readonly member: MemberView;
  /** A human-readable phrase, for logs and users. */
  readonly reason: string;
}

interface Components {
  readonly network: Network;
  readonly gossip: Gossip;
  /** Decides who can be a member. Updates about other nodes are ignored. */
  readonly gater: ConnectionGater;
  readonly signer: SelfReportSigner;
  /** Whether this peer should be connected to another. Defaults to always. */
  readonly isNeeded?: (peer: NodeId) => boolean;
  /** Whether this peer knows where to dial another. Defaults to always. */
  readonly hasAddress?: (peer: NodeId) => boolean;
  /** Whether a user has placed a peer at another site. A slow link shows that too. Defaults to never. */
  readonly isAtOtherSite?: (peer: NodeId) => boolean;
  /** Called at each wake-up. Returns true about once a second while the machine is overloaded. */
  readonly sampleOverload?: (() => boolean) | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

interface Options {
  /** Increases with every start of this peer. */
  readonly bootEpoch: number;
  /** How long a member may be silent without being declared dead. Defaults to two seconds. */
  readonly toleratedStallMs?: number | undefined;
}

/**
 * Tracks who is in the mesh and who is alive. `Swim` makes the decisions; this class performs its effects on
 * the network and feeds it the results.
 */
export class Membership implements Service {
  readonly name = "membership";
  readonly #components: Components;
  readonly #swim: Swim;
  readonly #rpc: MembershipRpc;
  readonly #limitedLogger: Logger;
  readonly #changes: Emitter<MembershipChange>;
  readonly #startedMs: number;
  #roster: ReadonlySet<NodeId> | undefined;
  readonly #subscriptions = new Subscriptions();
  readonly #timer: SingleTimer;
  #timerAtMs = Infinity;
  #running = false;

  /** @throws MeshError INVALID_ARGUMENT for a boot epoch that other peers would not accept */
  constructor(components: Components, options: Options) {
    const { network, clock, gater, logger } = components;
    if (!(options.bootEpoch >= 0 && options.bootEpoch < VERSION_LIMIT)) {
      throw new MeshError(
        "INVALID_ARGUMENT",
        `The boot epoch ${options.bootEpoch} is out of range: it must be below 2^48`,
      );
    }
    this.#components = components;
    this.#startedMs = clock.monotonic();
    this.#swim = new Swim(
      { ...components, isAllowed: (id) => gater.allows(id) },
      { ...options, self: network.self },
      this.#startedMs,
    );
    this.#timer = new SingleTimer(clock, () => {
      this.#timerAtMs = Infinity;
      this.#handle({ kind: "tick", isOverloaded: components.sampleOverload?.() });
    });
    this.#rpc = new MembershipRpc(components);
    this.#limitedLogger = limitedLogger({ clock, logger }, LOG_PERIOD_MS);
    this.#changes = new Emitter((error) => logger.error({ error }, "A membership listener failed"));
  }

  async start(): Promise<void> {
    const { network, gossip, gater } = this.#components;
    this.#running = true;
    this.#subscriptions.add(
      ...this.#rpc.listen({
        probed: (peer, message) => {
          this.#handle({ kind: "heard", peer, ...message });
          return this.#message(peer);
        },
        compared: (peer, { report, digest }) => {
          this.#handle({ kind: "heard", peer, report, updates: [] });
          const isSame = digest === this.#swim.digest(peer);
          return { report: this.#swim.report, buckets: isSame ? null : this.#swim.bucketDigests(peer) };
        },
        synced: (peer, { report, updates, buckets }) => {
          this.#handle({ kind: "view", peer, report, updates });
          const told = [...updates, { id: peer, ...report }];
          return { report: this.#swim.report, updates: this.#swim.view(buckets, told) };
        },
        helping: (target) => this.#message(target),
        helped: (peer, answer) => this.#handle({ kind: "heard", peer, ...answer }),
      }),
      network.observe((event) => this.#onNetworkEvent(event)),
      gossip.subscribe(TOPIC, (message) => this.#onGossip(message)),
      gater.observe(() => this.#forgetDisallowed()),
    );
    if (this.#roster !== undefined) this.#handle({ kind: "roster", ids: this.#roster });
    for (const { peer } of network.status().connections) this.#handle({ kind: "connected", peer });
    this.#handle({ kind: "tick" });
  }

  async stop(): Promise<void> {
    this.#running = false;
    this.#timer.cancel();
    this.#timerAtMs = Infinity;
    this.#subscriptions.end();
  }

  /** The view of all members, including this peer. */
  members(): ReadonlyMap<NodeId, MemberView> {
    const offsetMs = this.#wallOffsetMs();
    const views = new Map<NodeId, MemberView>([[this.#components.network.self, this.#self()]]);
    for (const member of this.#swim.members.values()) views.set(member.id, viewOf(member, offsetMs));
    return views;
  }

  /** The size of `members()`, without building the map. */
  get size(): number {
    return this.#swim.members.size + 1;
  }

  /** One entry of `members()`, without building the map. */
  member(id: NodeId): MemberView | undefined {
    if (id === this.#components.network.self) return this.#self();
    const member = this.#swim.members.get(id);
    return member === undefined ? undefined : viewOf(member, this.#wallOffsetMs());
  }

  /** Sets the expected nodes. New ones are `unknown` until heard from, and removed ones are forgotten. */
  setRoster(ids: Iterable<NodeId>): void {
    this.#roster = new Set(ids);
    this.#handle({ kind: "roster", ids: this.#roster });
  }

  /** Forgets a member. Stale updates from other peers do not restore it, but its own messages do. */
  forget(id: NodeId): void {
    this.#handle({ kind: "forget", id });
  }

  observe(listener: (change: MembershipChange) => void): Unsubscribe {
    return this.#changes.on(listener);
  }

  /** Lifeguard's local health score, from 0 (healthy) to 8. */
  localHealth(): number {
    return this.#swim.localHealth;
  }

  /** Whether this peer has lagged recently, or its machine is short of CPU time. */
  isBusy(): boolean {
    return this.#swim.isBusy(this.#components.clock.monotonic());
  }

  /** Whether load, here or at several members, has made their answers late recently. Never true in a small mesh. */
  isOverloaded(): boolean {
    return this.#swim.latenessMs(this.#components.clock.monotonic()) > 0;
  }

  /** Whether a member is at another site: a user has said so, or even its fastest answers are slow. */
  isRemote(id: NodeId): boolean {
    return this.#swim.isRemote(id);
  }

  /** Whether a verdict on a member takes longer because it is at another site, or it or this peer is busy. */
  isVerdictDelayed(id: NodeId): boolean {
    return this.#swim.isVerdictDelayed(id);
  }

  /**
   * Announces that this peer is leaving. Resolves once its neighbours know, or after half a second at most.
   */
  async leave(): Promise<void> {
    const { network } = this.#components;
    if (!this.#running || this.#swim.report.state === "left") return;
    this.#handle({ kind: "leave" });
    const neighbours = network.status().connections.slice(0, MAX_LEAVE_RECIPIENTS);
    await Promise.all(
      neighbours.map(({ peer }) => this.#rpc.probe(peer, this.#message(peer), LEAVE_TIMEOUT_MS)),
    );
  }

  #handle(input: SwimInput): void {
    if (!this.#running) return;
    const effects = this.#swim.handle(input, this.#components.clock.monotonic());
    const wakeAtMs = this.#swim.nextWakeAtMs;
    if (wakeAtMs !== this.#timerAtMs && wakeAtMs < Infinity) {
      this.#timerAtMs = wakeAtMs;
      // Round up, because Node's timers truncate fractions of a ms and would have to fire again.
      this.#timer.set(Math.ceil(wakeAtMs - this.#components.clock.monotonic()));
    }
    for (const effect of effects) this.#perform(effect);
  }

  #perform(effect: SwimEffect): void {
    switch (effect.kind) {
      case "probe":
        this.#run(this.#probe(effect));
        return;
      case "ask-helpers":
        for (const helper of effect.helpers) this.#run(this.#askHelper(effect, helper));
        return;
      case "dial":
        this.#run(this.#dial(effect.peer));
        return;
      case "sync":
        this.#run(this.#sync(effect.peer));
        return;
      case "broadcast":
        this.#run(this.#components.gossip.publish(TOPIC, encodeJson({ updates: effect.updates })));
        return;
      case "changed":
        this.#changed(effect.change);
        return;
      case "unproven":
        this.#limitedLogger.warn(effect, "Ignored a membership update without a valid signature");
        return;
      case "outdated":
        this.#components.logger.error(
          { claim: effect.claim },
          "The mesh has seen a later boot epoch of this peer: its data was rolled back, or its key was copied",
        );
    }
  }

  /** Network failures are returned as results. Anything that still throws must not crash the process. */
  #run(work: Promise<unknown>): void {
    work.catch((error: unknown) => this.#limitedLogger.warn({ error }, "A membership task failed"));
  }

  async #probe(effect: SwimEffect & { kind: "probe" }): Promise<void> {
    const { probe, target: peer, updates, watch } = effect;
    const message = this.#message(peer, updates);
    const { clock } = this.#components;
    const sentAtMs = clock.monotonic();
    const wasConnected = this.#swim.members.get(peer)?.connected === true;
    const answer = await this.#rpc.probe(peer, watch ? { ...message, watch } : message);
    const roundTripMs = wasConnected ? clock.monotonic() - sentAtMs : undefined;
    if (answer === "unsendable") this.#handle({ kind: "unsendable", probe });
    else if (answer !== "silent") this.#handle({ kind: "heard", peer, probe, roundTripMs, ...answer });
  }

  async #askHelper(effect: SwimEffect & { kind: "ask-helpers" }, helper: NodeId): Promise<void> {
    const { probe, target, timeoutMs } = effect;
    const answer = await this.#rpc.askHelper(helper, target, timeoutMs);
    if (typeof answer !== "string") this.#handle({ kind: "helped", probe, helper, report: answer.report });
  }

  async #dial(peer: NodeId): Promise<void> {
    const result = await this.#components.network.dial({ peer }, DIAL_TIMEOUT_MS);
    this.#handle({ ...result, kind: "dialled", peer });
  }

  /** Two peers usually agree, in which case comparing digests is enough. */
  async #sync(peer: NodeId): Promise<void> {
    const comparison = { report: this.#swim.report, digest: this.#swim.digest(peer) };
    const theirs = await this.#rpc.compare(peer, comparison);
    if (typeof theirs === "string") return;
    this.#handle({ kind: "heard", peer, report: theirs.report, updates: [] });
    if (theirs.buckets === null) return;
    const ours = this.#swim.bucketDigests(peer);
    const buckets = [...ours.keys()].filter((bucket) => ours[bucket] !== theirs.buckets?.[bucket]);
    if (buckets.length === 0) return;
    const updates = this.#swim.view(buckets, [{ id: peer, ...theirs.report }]);
    const answer = await this.#rpc.sync(peer, { report: this.#swim.report, buckets, updates });
    if (typeof answer !== "string") this.#handle({ kind: "view", peer, ...answer });
  }

  #message(
    recipient: NodeId,
    updates: ProbeMessage["updates"] = this.#swim.updatesFor(recipient),
  ): ProbeMessage {
    const message = { report: this.#swim.report, updates };
    return this.isBusy() ? { ...message, busy: true } : message;
  }

  /** Keeps roster nodes that were never heard from, because some are registered manually and run no peer. */
  #forgetDisallowed(): void {
    const { gater } = this.#components;
    for (const { id, state } of [...this.#swim.members.values()]) {
      if (state !== "unknown" && !gater.allows(id)) this.forget(id);
    }
  }

  #onNetworkEvent(event: NetworkEvent): void {
    if (event.kind === "addresses-changed") return;
    const { kind, peer } = event;
    if (kind === "connected") this.#handle({ kind, peer });
    else this.#handle({ kind, peer, isMissed: this.#components.isNeeded?.(peer) ?? true });
  }

  #onGossip({ from, payload }: GossipMessage): void {
    try {
      this.#handle({ kind: "news", peer: from, updates: decode(newsSchema, payload).updates });
    } catch (error) {
      this.#limitedLogger.warn({ from, error }, "Skipped an invalid membership broadcast");
    }
  }

  #changed({ previous, member, reason }: MemberChange): void {
    const { id, state, bootEpoch, incarnation } = member;
    this.#components.logger.debug(
      { member: id, previous, state, bootEpoch, incarnation, reason },
      `A member's state changed to ${state}`,
    );
    if (state === "suspect") this.#run(this.#tryOtherAddress(id));
    this.#changes.emit({ id, previous, member: viewOf(member, this.#wallOffsetMs()), reason });
  }

  /** The probes that are outstanding went over the old connection, so the new one starts an exchange of its own. */
  async #tryOtherAddress(peer: NodeId): Promise<void> {
    if (await this.#components.network.tryOtherAddress?.(peer)) this.#handle({ kind: "connected", peer });
  }

  #self(): MemberView {
    const { network, clock } = this.#components;
    const nowMs = clock.monotonic();
    const { bootEpoch, incarnation, state } = this.#swim.report;
    const times = { sinceMs: this.#startedMs, lastHeardMs: nowMs, connected: true };
    return viewOf({ id: network.self, state, bootEpoch, incarnation, ...times }, this.#wallOffsetMs());
  }

  /** Offset from monotonic time to the current wall clock, so results stay correct after the clock is set. */
  #wallOffsetMs(): number {
    const { clock } = this.#components;
    return clock.now() - clock.monotonic();
  }
}

function viewOf(member: Omit<Member, "signature">, wallOffsetMs: number): MemberView {
  const { id, state, sinceMs, incarnation, bootEpoch, lastHeardMs } = member;
  return {
    id,
    state,
    sinceMs: sinceMs + wallOffsetMs,
    incarnation,
    bootEpoch,
    lastHeardMs: lastHeardMs === null ? null : lastHeardMs + wallOffsetMs,
    lastHeardMonotonicMs: lastHeardMs,
  };
}
