import { RecentMap, rendezvousOrder } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { AlertsContext } from "../ports.ts";
import { type ChannelRecord, holdingsCollection } from "../records.ts";
import type { Ask } from "../requests.ts";
import { type ChannelStore, recordDigest, type StoredChannel } from "./channel-store.ts";
import { holderProof } from "./destination.ts";

export const MAX_HOLDERS = 3;
/** How long a hand-over counts before the node's document has to confirm it. */
const CONFIRM_WITHIN_MS = 60_000;
const MAX_UNCONFIRMED = 256;

export interface SecretHoldersComponents extends Pick<AlertsContext, "clock" | "documents" | "nodes"> {
  readonly store: Pick<ChannelStore, "dropSecret" | "publish">;
  readonly ask: Ask;
}

/** Keeps each channel's secret on three nodes. */
export class SecretHolders {
  readonly #components: SecretHoldersComponents;
  /** When a node took or gave a secret, by the monotonic clock. */
  readonly #unconfirmedMs = new RecentMap<string, number>(MAX_UNCONFIRMED);

  constructor(components: SecretHoldersComponents) {
    this.#components = components;
  }

  /** The members that have the channel's secret, alive or not, in the order in which they send. */
  of({ record, secret }: StoredChannel): readonly NodeId[] {
    const { nodes } = this.#components;
    const holds = (node: NodeId) => (node === nodes.self ? secret !== undefined : this.#holds(node, record));
    return inOrder(nodes.all().filter(holds));
  }

  /** Whether this node is the first holder that is alive. */
  isFirst(channel: StoredChannel): boolean {
    const { nodes } = this.#components;
    return this.of(channel).find((node) => nodes.isAlive(node)) === nodes.self;
  }

  noteHolder(node: NodeId, record: ChannelRecord): void {
    this.#unconfirmedMs.set(record.secretDigest + node, this.#components.clock.monotonic());
  }

  /** Hands the secret to more nodes until three have it. Those that are too old or refuse are skipped. */
  async spread(channel: StoredChannel): Promise<void> {
    const { ask, nodes } = this.#components;
    const { record, secret } = channel;
    if (secret === undefined || this.of(channel).length >= MAX_HOLDERS) return;
    for (const node of inOrder(nodes.all())) {
      const holders = this.of(channel);
      if (holders.length >= MAX_HOLDERS) return;
      if (holders.includes(node) || !nodes.isAlive(node)) continue;
      if ((await ask(node, "alerts.hand-over", { record, secret })) !== undefined)
        this.noteHolder(node, record);
    }
  }

  /** Both sides of a partition may have chosen holders. Those after the first three give up the secret again. */
  async withdrawIfSurplus(channel: StoredChannel): Promise<void> {
    const { ask, nodes, store } = this.#components;
    const { record, secret } = channel;
    const holders = this.of(channel);
    if (secret === undefined || holders.indexOf(nodes.self) < MAX_HOLDERS) return;
    // Without a proof, a member could push a holder out, and then be handed the secret in its place.
    const isProven = async (node: NodeId) => {
      const answer = await ask(node, "alerts.vouch", { name: record.name });
      return answer?.digest === recordDigest(record) && answer.proof === holderProof(secret, node);
    };
    if ((await Promise.all(holders.slice(0, MAX_HOLDERS).map(isProven))).includes(false)) return;
    await store.dropSecret(record);
    await store.publish();
  }

  #holds(node: NodeId, { secretDigest }: ChannelRecord): boolean {
    const { clock, documents } = this.#components;
    if (documents.node(node).collection(holdingsCollection).get(secretDigest) !== undefined) return true;
    return (
      clock.monotonic() - (this.#unconfirmedMs.get(secretDigest + node) ?? -Infinity) < CONFIRM_WITHIN_MS
    );
  }
}

/** One order for all channels, so that as few nodes as possible have secrets. */
function inOrder(nodes: readonly NodeId[]): readonly NodeId[] {
  return rendezvousOrder("alerts\0", nodes);
}
