import type { EmergencyStop } from "@pi-controller/hardware/schemas";
import { isGone, type MeshNodes } from "@pi-controller/procedures";
import { type Random, RecentMap, type Service, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { StopOutcome } from "../owner/pin-owner.ts";
import type { AgreedSettings } from "../settings/agreed-settings.ts";
import type { ClearedStops } from "../settings/setting.ts";
import {
  Announcements,
  type AnnouncementsComponents,
  SILENCE_MS,
  type StopMessage,
} from "./announcements.ts";

/** The silence before a repeat. The first is longer than a node waits for one more confirmation, and each further one is twice as long. */
const FIRST_SILENCE_MS = 2 * SILENCE_MS;
const MAX_SILENCE_MS = 60_000;
/** Each node adds a random delay of up to this much per node, so that usually only one repeats. */
const JITTER_PER_NODE_MS = 500;
const MAX_STOPS = 64;

export interface StopConfirmationsComponents extends Omit<AnnouncementsComponents, "obey"> {
  readonly nodes: MeshNodes;
  readonly settings: Pick<AgreedSettings, "observe" | "takeCleared">;
  /** The active mesh-wide stops. */
  readonly activeStops: () => readonly EmergencyStop[];
  /** See `EmergencyStops.obey`. */
  readonly obeyStop: (stop: EmergencyStop) => Promise<StopOutcome | undefined>;
  /** Resolves once the owner of the pins has read its own files. */
  readonly ownerStarted: () => Promise<unknown>;
  readonly random: Random;
}

/**
 * Announces mesh-wide stops, and keeps track of which nodes have confirmed that their outputs are safe. While a running node has not,
 * any node repeats the newest stop, unless it hears another one do so first (as in Trickle, RFC 6206).
 */
export class StopConfirmations implements Service {
  readonly name = "stop confirmations";
  readonly #subscriptions = new Subscriptions();
  readonly #components: StopConfirmationsComponents;
  readonly #announcements: Announcements;
  readonly #safe = new RecentMap<string, Set<NodeId>>(MAX_STOPS);
  /** Undefined unless this service runs. */
  #timer: SingleTimer | undefined;
  readonly #gone = new Set<NodeId>();
  #heardMs = 0;
  /** Since the last new stop, or the last return of a node. A repeat has two: the question and the result. */
  #announcementCount = 0;

  constructor(components: StopConfirmationsComponents) {
    this.#components = components;
    this.#announcements = new Announcements({ ...components, obey: (message) => this.#obey(message) });
  }

  async start(): Promise<void> {
    const { clock, nodes, settings } = this.#components;
    this.#announcements.serve(this.#subscriptions);
    this.#timer = new SingleTimer(clock, () => void this.#repeat());
    // The stops on this node's disk may have been cleared while it was off, so it listens first.
    this.#heardMs = clock.monotonic();
    this.#subscriptions.add(
      nodes.observe((node) => this.#onMembership(node)),
      settings.observe(() => void this.#checkOwnOutputs()),
    );
    void this.#checkOwnOutputs();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** The nodes that are not known to be safe under the newest active stop. */
  unconfirmed(): NodeId[] {
    const stop = this.#newestStop();
    return stop === undefined
      ? []
      : this.#components.nodes.all().filter((node) => !this.#safeUnder(stop).has(node));
  }

  /** Stops all nodes, this one first. @returns the outcomes of those that have confirmed in time */
  async announce(message: StopMessage, timeoutMs: number): Promise<ReadonlyMap<NodeId, StopOutcome>> {
    const { nodes } = this.#components;
    const { stop } = message;
    const outcomes = new Map<NodeId, StopOutcome>();
    const onOutcome = (node: NodeId, outcome: StopOutcome): void => {
      outcomes.set(node, outcome);
      this.#note(stop, node, outcome);
    };
    const isAwaited = (node: NodeId) => !isGone(nodes, node) && message.safe?.includes(node) !== true;
    await this.#announcements.announce(message, { isAwaited, onOutcome, timeoutMs });
    // Tells the other nodes the result.
    if (this.#timer !== undefined && this.#components.activeStops().some(({ id }) => id === stop.id))
      void this.#announcements.announce(this.#repeatOf(stop), { isAwaited, onOutcome, timeoutMs: 0 });
    return outcomes;
  }

  /** Carries a clearing past the mesh document, which a full disk keeps from being written or received. */
  announceCleared(cleared: ClearedStops, timeoutMs: number): Promise<void> {
    const isAwaited = (node: NodeId) => this.#components.nodes.stateOf(node) === "alive";
    return this.#announcements.announce(cleared, { isAwaited, timeoutMs });
  }

  async #obey({ safe, stop }: StopMessage): Promise<StopOutcome | undefined> {
    const { clock, network, nodes, obeyStop } = this.#components;
    const known = this.#safeUnder(stop);
    const isSettled = known.has(network.self) && safe?.includes(network.self) === true;
    const obeying = isSettled ? undefined : obeyStop(stop);
    for (const node of nodes.all()) if (node !== network.self && safe?.includes(node)) known.add(node);
    this.#heardMs = clock.monotonic();
    this.#announcementCount = safe === undefined ? 0 : this.#announcementCount + 1;
    this.#timer?.cancel();
    this.#scheduleRepeat();
    const outcome = await obeying;
    if (outcome !== undefined) this.#note(stop, network.self, outcome);
    this.#scheduleRepeat();
    return outcome;
  }

  /** For a stop that has come from this node's disk or from the mesh document. Never rejects. */
  async #checkOwnOutputs(): Promise<void> {
    const { network, obeyStop, ownerStarted } = this.#components;
    try {
      await ownerStarted();
      const stop = this.#newestStop();
      if (stop !== undefined && !this.#safeUnder(stop).has(network.self)) {
        const outcome = await obeyStop(stop);
        if (outcome !== undefined) this.#note(stop, network.self, outcome);
      }
    } catch {
      // The owner of the pins has logged the cause, and this node stays unconfirmed.
    }
    this.#scheduleRepeat();
  }

  /** A node that returns has to confirm again, because it may have lost a stop that it could not save. */
  #onMembership(node: NodeId): void {
    if (isGone(this.#components.nodes, node)) this.#gone.add(node);
    else if (this.#gone.delete(node)) {
      for (const safe of this.#safe.values()) safe.delete(node);
      this.#announcementCount = 0;
      this.#timer?.cancel();
    }
    this.#scheduleRepeat();
  }

  #note(stop: EmergencyStop, node: NodeId, { unsafe }: StopOutcome): void {
    if (unsafe.length === 0) this.#safeUnder(stop).add(node);
    else this.#safeUnder(stop).delete(node);
  }

  #scheduleRepeat(): void {
    const { clock, nodes, random } = this.#components;
    if (!this.#needsRepeat()) return this.#timer?.cancel();
    const silenceMs = Math.min(
      FIRST_SILENCE_MS * 2 ** Math.floor(this.#announcementCount / 2),
      MAX_SILENCE_MS,
    );
    const leftMs = Math.max(0, this.#heardMs + silenceMs - clock.monotonic());
    this.#timer?.ensure(leftMs + random.next() * JITTER_PER_NODE_MS * nodes.all().length);
  }

  #needsRepeat(): boolean {
    const { nodes } = this.#components;
    return this.unconfirmed().some((node) => !isGone(nodes, node));
  }

  async #repeat(): Promise<void> {
    const stop = this.#newestStop();
    if (stop !== undefined && this.#needsRepeat()) await this.announce(this.#repeatOf(stop), Infinity);
  }

  #repeatOf(stop: EmergencyStop): StopMessage {
    return { stop, safe: [...this.#safeUnder(stop)] };
  }

  #newestStop(): EmergencyStop | undefined {
    return this.#components
      .activeStops()
      .toSorted((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1))
      .at(-1);
  }

  #safeUnder(stop: EmergencyStop): Set<NodeId> {
    const safe = this.#safe.get(keyOf(stop)) ?? new Set();
    this.#safe.set(keyOf(stop), safe);
    return safe;
  }
}

/** A request with an idempotency key can reuse the id of an earlier stop. */
function keyOf({ id, since }: EmergencyStop): string {
  return `${since} ${id}`;
}
