// Floods the mesh with an emergency stop or its clearing, and brings each node's confirmation back along the same path.
import { hash, randomUUID } from "node:crypto";
import { type EmergencyStop, emergencyStopSchema } from "@pi-controller/hardware/schemas";
import { askPeer, type Network, peerMethod, type SelfReportSigner, serveMethod } from "@pi-controller/mesh";
import type { MeshNodes } from "@pi-controller/procedures";
import {
  type Clock,
  type Logger,
  RecentMap,
  type Subscriptions,
  sleepUntilWoken,
} from "@pi-controller/runtime";
import {
  MeshError,
  type NodeId,
  nodeIdSchema,
  parseInput,
  parseJson,
  sha256Schema,
} from "@pi-controller/schema";
import * as z from "zod";
import { type StopOutcome, stopOutcomeSchema } from "../owner/pin-owner.ts";
import type { AgreedSettings } from "../settings/agreed-settings.ts";
import { settingSchema, witnessSchema } from "../settings/setting.ts";
import { isWitnessed, witnessOf } from "../settings/witness.ts";

/** The wait for confirmations ends after this long without one. A node takes up to 1.2 s for its disk and its plugs. */
export const SILENCE_MS = 2_000;
const REQUEST = { timeoutMs: 10_000 };
const MAX_NODES = 1_024;
/** More than can be in flight, because a node that forgot an announcement would pass it on again. */
const MAX_REMEMBERED = 4_096;
const MAX_STOPS = 64;

const newsSchema = z.union([
  z.object({
    stop: emergencyStopSchema,
    /** In a repeat: the nodes that have confirmed the stop. They only pass it on. */
    confirmed: z.array(nodeIdSchema).max(MAX_NODES).optional(),
  }),
  z.object({ settings: z.array(settingSchema).max(1_024).readonly(), isPublished: z.boolean() }),
]);
type News = z.infer<typeof newsSchema>;

/** JSON and a member's signature. It stays text, so that a node passes on the fields that it does not know. */
const signedSchema = z.object({ text: z.string(), witness: witnessSchema });
type Signed = z.infer<typeof signedSchema>;

const LIMITS = { maxRequestBytes: 1_024 * 1_024 };
export const announceMethod = peerMethod({
  name: "pin-stops.announce",
  input: signedSchema,
  output: z.null(),
  ...LIMITS,
});
export const confirmMethod = peerMethod({
  name: "pin-stops.confirm",
  input: z.object({ id: sha256Schema, confirmations: z.array(signedSchema).min(1).max(MAX_NODES) }),
  output: z.null(),
  ...LIMITS,
});

type ReturnPath = (confirmations: readonly Signed[]) => void;

export interface AnnouncementsComponents {
  readonly network: Pick<Network, "handle" | "request" | "self" | "status">;
  readonly nodes: Pick<MeshNodes, "all" | "observe">;
  readonly signer: SelfReportSigner;
  readonly isMember: (node: NodeId) => boolean;
  readonly settings: Pick<AgreedSettings, "hasCleared" | "takeCleared">;
  /** See `EmergencyStops.obey`. */
  readonly obey: (stop: EmergencyStop) => Promise<StopOutcome>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface Wait {
  /** Gets each node's confirmation, also after the wait has ended. */
  readonly confirmed: Map<NodeId, StopOutcome>;
  readonly isAwaited: (node: NodeId) => boolean;
  readonly timeoutMs: number;
}

/**
 * Each node sends an announcement over all the connections that it has, so nobody dials, and a broken link delays nothing. It sends
 * confirmations to the node that told it first. Both are signed, so the nodes in between can drop them, but not forge them.
 */
export class Announcements {
  readonly #components: AnnouncementsComponents;
  /** By the id of each announcement that this node has passed on. */
  readonly #returnPaths = new RecentMap<string, ReturnPath>(MAX_REMEMBERED);
  /** By a stop's id, the nodes that have confirmed its latest announcement, here or to the node that was asked. */
  readonly #confirmed = new RecentMap<string, { has(node: NodeId): boolean }>(MAX_STOPS);

  constructor(components: AnnouncementsComponents) {
    this.#components = components;
  }

  serve(subscriptions: Subscriptions): void {
    const { network } = this.#components;
    subscriptions.add(
      serveMethod(network, announceMethod, (announcement, { from }) => {
        this.#receive(announcement, from);
        return null;
      }),
      serveMethod(network, confirmMethod, ({ confirmations, id }) => {
        this.#returnPaths.get(id)?.(confirmations);
        return null;
      }),
    );
  }

  hasConfirmed(node: NodeId, { id }: EmergencyStop): boolean {
    return this.#confirmed.get(id)?.has(node) === true;
  }

  /** Applies news here and on all other nodes. Resolves when the awaited nodes have confirmed it, or confirmations have ceased. */
  async announce(news: News, { confirmed, isAwaited, timeoutMs }: Wait): Promise<void> {
    const { clock, network, nodes, signer } = this.#components;
    const text = JSON.stringify({ ...news, nonce: randomUUID() });
    const id = idOf(text);
    const endMs = clock.monotonic() + timeoutMs;
    let heardMs = clock.monotonic();
    let wake = (): void => {};
    if ("stop" in news) this.#confirmed.set(news.stop.id, confirmed);
    this.#returnPaths.set(id, (confirmations) => {
      for (const confirmation of confirmations) {
        const { node } = confirmation.witness;
        const outcome = confirmed.has(node) ? undefined : this.#outcomeIn(confirmation, id);
        if (outcome === undefined) continue;
        confirmed.set(node, outcome);
        heardMs = clock.monotonic();
      }
      wake();
    });
    void this.#applyAndConfirm(id, news, network.self);
    this.#passOn({ text, witness: witnessOf(signer, network.self, id) });
    while (nodes.all().some((node) => !confirmed.has(node) && isAwaited(node))) {
      const leftMs = Math.min(heardMs + SILENCE_MS, endMs) - clock.monotonic();
      if (leftMs <= 0) return;
      await sleepUntilWoken(clock, leftMs, (awake) => nodes.observe((wake = awake)));
    }
  }

  /** @throws MeshError PERMISSION_DENIED, INVALID_ARGUMENT */
  #receive(announcement: Signed, from: NodeId): void {
    const id = idOf(announcement.text);
    if (this.#returnPaths.has(id)) return;
    if (!isWitnessed(this.#components, announcement, id))
      throw new MeshError("PERMISSION_DENIED", "No member has signed the announcement");
    const news = parseInput(newsSchema, parseJson(announcement.text), "announcement");
    if ("stop" in news) this.#confirmed.set(news.stop.id, new Set(news.confirmed));
    this.#returnPaths.set(id, this.#returnPathTo(from, id));
    void this.#applyAndConfirm(id, news, announcement.witness.node);
    this.#passOn(announcement, from);
  }

  #passOn(announcement: Signed, sender?: NodeId): void {
    const { logger, network } = this.#components;
    for (const node of new Set(network.status().connections.map(({ peer }) => peer)))
      if (node !== sender)
        askPeer(network, node, announceMethod, announcement, REQUEST).catch((error: unknown) =>
          logger.debug({ error, node }, "Could not pass on an emergency stop or its clearing"),
        );
  }

  /** Never rejects. */
  async #applyAndConfirm(id: string, news: News, origin: NodeId): Promise<void> {
    const { logger, network, signer } = this.#components;
    try {
      const outcome = await this.#apply(news, origin);
      if (outcome === undefined) return;
      const text = JSON.stringify(outcome);
      const witness = witnessOf(signer, network.self, digestOfConfirmation(id, text));
      this.#returnPaths.get(id)?.([{ text, witness }]);
    } catch (error) {
      logger.warn({ error, origin }, "Could not apply an emergency stop or its clearing");
    }
  }

  /** @returns undefined if there is nothing to confirm */
  async #apply(news: News, origin: NodeId): Promise<StopOutcome | undefined> {
    const { network, obey, settings } = this.#components;
    if (!("stop" in news)) {
      await settings.takeCleared(news);
      return { unsafe: [], isSaved: news.isPublished };
    }
    if (news.confirmed?.includes(network.self) === true) return undefined;
    // A node that has hung may read a stop after its clearing.
    return origin !== network.self && settings.hasCleared(news.stop) ? undefined : obey(news.stop);
  }

  /** The confirmations that arrive during one request share the next. */
  #returnPathTo(node: NodeId, id: string): ReturnPath {
    const { logger, network } = this.#components;
    let waiting: Signed[] = [];
    let sending = Promise.resolve();
    const sendWaiting = async (): Promise<void> => {
      const confirmations = waiting;
      waiting = [];
      await askPeer(network, node, confirmMethod, { id, confirmations }, REQUEST).catch((error: unknown) =>
        logger.debug({ error, node }, "Could not pass on the confirmations of an emergency stop"),
      );
    };
    return (confirmations) => {
      if (waiting.length === 0) sending = sending.then(sendWaiting);
      waiting = [...waiting, ...confirmations].slice(0, MAX_NODES);
    };
  }

  /** @returns undefined unless a member has signed it for this announcement */
  #outcomeIn(confirmation: Signed, id: string): StopOutcome | undefined {
    if (!isWitnessed(this.#components, confirmation, digestOfConfirmation(id, confirmation.text)))
      return undefined;
    return stopOutcomeSchema.safeParse(parseJson(confirmation.text)).data;
  }
}

function idOf(announcement: string): string {
  return hash("sha256", `announcement\n${announcement}`);
}

function digestOfConfirmation(id: string, outcome: string): string {
  return hash("sha256", `confirmation\n${id}\n${outcome}`);
}
