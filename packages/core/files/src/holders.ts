import { encodeJson, readPayload } from "@pi-controller/mesh";
import { SingleTimer, type Subscriptions } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import {
  HELD_METHOD,
  HELD_TOPIC,
  type HeldAnswer,
  type HeldList,
  heldAnswerSchema,
  heldListSchema,
  MAX_FILES,
} from "./file-messages.ts";
import type { MeshFileStoreComponents, StoredFile } from "./file-store.ts";

interface Heard extends HeldList {
  /** From the node itself. */
  readonly isFirstHand: boolean;
}

export interface HoldersComponents extends Omit<MeshFileStoreComponents, "random"> {
  /** What this node has. */
  readonly own: () => readonly StoredFile[];
}

/** Changes that come together are told together. */
const ANNOUNCE_AFTER_MS = 500;
const TIMEOUT_MS = 10_000;

/**
 * Which node has which file, as they say. Told when it changes, and asked of each node that connects: it is kept in
 * memory alone, so that it costs nobody's card a write.
 */
export class Holders {
  readonly #components: HoldersComponents;
  readonly #heard = new Map<NodeId, Heard>();
  readonly #announcement: SingleTimer;
  #revision: number;

  /** @param options.bootEpoch grows with each start, so that a restarted node's lists are newer */
  constructor(components: HoldersComponents, options: { readonly bootEpoch: number }) {
    this.#components = components;
    this.#revision = options.bootEpoch * 1_000_000;
    this.#announcement = new SingleTimer(components.clock, () => {
      components.gossip.publish(HELD_TOPIC, encodeJson(this.#ownList())).catch((error: unknown) => {
        components.logger.warn({ error }, "Others could not be told which files are here");
      });
    });
  }

  start(subscriptions: Subscriptions): void {
    const { gossip, network } = this.#components;
    subscriptions.add(
      this.#announcement,
      network.handle(HELD_METHOD, async () => encodeJson(this.#answer())),
      gossip.subscribe(HELD_TOPIC, ({ from, payload }) => {
        const list = readPayload(heldListSchema, payload);
        if (list !== undefined) this.#heard.set(from, { ...list, isFirstHand: true });
      }),
      network.observe((event) => {
        if (event.kind === "connected") void this.#ask(event.peer);
      }),
    );
  }

  /** Tells others soon that this node has other files now. */
  announce(): void {
    this.#revision += 1;
    this.#announcement.ensure(ANNOUNCE_AFTER_MS);
  }

  /** Other nodes that say they have a file; alive ones first. */
  of(sha256: string): readonly NodeId[] {
    const { isAlive, isMember } = this.#components;
    const nodes = [...this.#heard]
      .filter(([node, { files }]) => isMember(node) && files.some((file) => file.sha256 === sha256))
      .map(([node]) => node);
    return [...nodes.filter((node) => isAlive(node)), ...nodes.filter((node) => !isAlive(node))];
  }

  /** A node turned out not to have a file. */
  forget(node: NodeId, sha256: string): void {
    const heard = this.#heard.get(node);
    if (heard === undefined) return;
    this.#heard.set(node, { ...heard, files: heard.files.filter((file) => file.sha256 !== sha256) });
  }

  #ownList(): HeldList {
    return { revision: this.#revision, files: this.#components.own().slice(-MAX_FILES) };
  }

  #answer(): HeldAnswer {
    const { isMember } = this.#components;
    const others = [...this.#heard]
      .filter(([node, { files }]) => files.length > 0 && isMember(node))
      .map(([node, { revision, files }]) => ({ node, revision, files }));
    return { own: this.#ownList(), others };
  }

  async #ask(peer: NodeId): Promise<void> {
    const { logger, network } = this.#components;
    try {
      const payload = await network.request(peer, HELD_METHOD, new Uint8Array(), { timeoutMs: TIMEOUT_MS });
      const answer = readPayload(heldAnswerSchema, payload);
      if (answer !== undefined) this.#hear(peer, answer);
    } catch (error) {
      // A peer of an older version, or gone again.
      if (!(error instanceof MeshError)) throw error;
      logger.debug({ peer, error }, "A peer did not say which files it has");
    }
  }

  #hear(peer: NodeId, { own, others }: HeldAnswer): void {
    const { isMember, network } = this.#components;
    this.#heard.set(peer, { ...own, isFirstHand: true });
    for (const { node, revision, files } of others) {
      const known = this.#heard.get(node);
      // Hearsay never stands against a node's own word.
      if (node === network.self || known?.isFirstHand || !isMember(node)) continue;
      if (known === undefined || known.revision < revision) {
        this.#heard.set(node, { revision, files, isFirstHand: false });
      }
    }
  }
}
