// Floods the mesh with an emergency stop or its clearing, and brings each node's confirmation back along the same path.
import { hash, randomUUID } from "node:crypto";
import { emergencyStopSchema } from "@pi-controller/hardware/schemas";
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

/** The wait for confirmations ends after this long without one. A node takes up to 1.2 s for its disk and plugs, and longer if a bus hangs. */
export const SILENCE_MS = 2_000;
const REQUEST = { timeoutMs: 10_000 };
const MAX_NODES = 1_024;
/** Keeps a confirmation within its limit. */
const MAX_UNSAFE = 12;
/** More than can be in flight, because a node that forgot an announcement would pass it on again. */
const MAX_REMEMBERED = 4_096;

/** Only the arrival of a clearing matters. */
const CLEARED: StopOutcome = { unsafe: [], isSaved: true };

const stopMessageSchema = z.object({
  stop: emergencyStopSchema,
  /** Only in a repeat: the nodes that are known to be safe. They just pass it on. */
  safe: z.array(nodeIdSchema).max(MAX_NODES).optional(),
});
export type StopMessage = z.infer<typeof stopMessageSchema>;

const messageSchema = stopMessageSchema.or(
  z.object({ settings: z.array(settingSchema).max(1_024).readonly(), isPublished: z.boolean() }),
);
type Message = z.infer<typeof messageSchema>;

/** JSON and a member's signature. It stays text, so that a node passes on the fields that it does not know. */
const signedSchema = z.object({ text: z.string(), witness: witnessSchema });
type Signed = z.infer<typeof signedSchema>;
const confirmationsSchema = z.array(signedSchema.extend({ text: z.string().max(1_024) })).max(MAX_NODES);

const LIMITS = { maxRequestBytes: 1_024 * 1_024 };
export const announceMethod = peerMethod({
  name: "pin-stops.announce",
  input: signedSchema,
  output: z.null(),
  ...LIMITS,
});
export const confirmMethod = peerMethod({
  name: "pin-stops.confirm",
  input: z.object({ id: sha256Schema, confirmations: confirmationsSchema }),
  output: z.null(),
  ...LIMITS,
});

/** An announcement that this node has made or passed on. */
interface Flood {
  /** The nodes whose confirmations have come through here. */
  readonly confirmed: Set<NodeId>;
  readonly onConfirmation: (confirmation: Signed) => void;
}

export interface AnnouncementsComponents {
  readonly network: Pick<Network, "handle" | "request" | "self" | "status">;
  readonly nodes: Pick<MeshNodes, "all" | "observe">;
  readonly signer: SelfReportSigner;
  readonly isMember: (node: NodeId) => boolean;
  readonly settings: Pick<AgreedSettings, "takeCleared">;
  /** Applies a stop on this node. @returns undefined if there is nothing to confirm */
  readonly obey: (message: StopMessage) => Promise<StopOutcome | undefined>;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface AnnounceOptions {
  readonly isAwaited: (node: NodeId) => boolean;
  readonly timeoutMs: number;
  /** Called once for each node, also after the wait has ended. */
  readonly onOutcome?: (node: NodeId, outcome: StopOutcome) => void;
}

/**
 * Each node sends an announcement over all the connections that it has, so it needs no handshake, and a broken link delays nothing.
 * It sends confirmations to the node that told it first. Both are signed, so the nodes in between can drop them, but not forge them.
 */
export class Announcements {
  readonly #components: AnnouncementsComponents;
  readonly #floods = new RecentMap<string, Flood>(MAX_REMEMBERED);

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
        for (const confirmation of confirmations) this.#takeConfirmation(id, confirmation);
        return null;
      }),
    );
  }

  /** Applies a message here and on all other nodes. Resolves when the awaited nodes have confirmed it, or confirmations have ceased. */
  async announce(message: Message, { isAwaited, onOutcome, timeoutMs }: AnnounceOptions): Promise<void> {
    const { clock, network, nodes, signer } = this.#components;
    const text = JSON.stringify({ ...message, nonce: randomUUID() });
    const id = idOf(text);
    const endMs = clock.monotonic() + timeoutMs;
    let heardMs = clock.monotonic();
    let wake = (): void => {};
    const confirmed = new Set<NodeId>();
    const onConfirmation = (confirmation: Signed): void => {
      const outcome = stopOutcomeSchema.safeParse(parseJson(confirmation.text)).data;
      if (outcome !== undefined) onOutcome?.(confirmation.witness.node, outcome);
      heardMs = clock.monotonic();
      wake();
    };
    this.#floods.set(id, { confirmed, onConfirmation });
    void this.#applyAndConfirm(id, message);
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
    if (this.#floods.has(id)) return;
    this.#requireSignature(announcement, id);
    const message = parseInput(messageSchema, parseJson(announcement.text), "announcement");
    this.#floods.set(id, { confirmed: new Set(), onConfirmation: this.#forwarderTo(from, id) });
    void this.#applyAndConfirm(id, message);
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
  async #applyAndConfirm(id: string, message: Message): Promise<void> {
    const { logger, network, obey, settings, signer } = this.#components;
    try {
      const outcome = await ("stop" in message
        ? obey(message)
        : settings.takeCleared(message).then(() => CLEARED));
      if (outcome === undefined) return;
      const text = JSON.stringify({ ...outcome, unsafe: outcome.unsafe.slice(0, MAX_UNSAFE) });
      this.#takeConfirmation(id, {
        text,
        witness: witnessOf(signer, network.self, digestOfConfirmation(id, text)),
      });
    } catch (error) {
      // The owner of the pins has logged the cause, and the asking node lists this one.
      logger.debug({ error }, "Could not apply an emergency stop or its clearing");
    }
  }

  /** @throws MeshError PERMISSION_DENIED for a forgery, which no honest node passes on */
  #takeConfirmation(id: string, confirmation: Signed): void {
    const flood = this.#floods.get(id);
    const { node } = confirmation.witness;
    if (flood === undefined || flood.confirmed.has(node) || !this.#components.isMember(node)) return;
    this.#requireSignature(confirmation, digestOfConfirmation(id, confirmation.text));
    flood.confirmed.add(node);
    flood.onConfirmation(confirmation);
  }

  /** The confirmations that arrive during one request share the next. */
  #forwarderTo(node: NodeId, id: string): Flood["onConfirmation"] {
    const { logger, network } = this.#components;
    const waiting: Signed[] = [];
    let sending: Promise<unknown> = Promise.resolve();
    const sendWaiting = () =>
      askPeer(network, node, confirmMethod, { id, confirmations: waiting.splice(0) }, REQUEST).catch(
        (error: unknown) =>
          logger.debug({ error, node }, "Could not pass on the confirmations of an emergency stop"),
      );
    return (confirmation) => {
      if (waiting.push(confirmation) === 1) sending = sending.then(sendWaiting);
    };
  }

  #requireSignature(signed: Signed, digest: string): void {
    if (!isWitnessed(this.#components, signed, digest))
      throw new MeshError("PERMISSION_DENIED", "The message lacks the signature of a member");
  }
}

function idOf(announcement: string): string {
  return hash("sha256", `announcement\n${announcement}`);
}

function digestOfConfirmation(id: string, outcome: string): string {
  return hash("sha256", `confirmation\n${id}\n${outcome}`);
}
