// Attacks with a stolen card, built from the project's own packages.
import { cpSync } from "node:fs";
import { join } from "node:path";
import { Documents, levelStore } from "@pi-controller/document";
import { loadOrCreateIdentity } from "@pi-controller/mesh/libp2p";
import { silentLogger, systemClock, systemRandom } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import {
  type Envelope,
  keyOf,
  type NodeKey,
  networkKeyOf,
  newSeed,
  nodeKeyOf,
  type SigningKey,
  type Statement,
  type StatementDraft,
  signingKey,
  signStatement,
  statementSchema,
  Trust,
  TrustStore,
  trustCollection,
  trustIntroduction,
  type UserId,
} from "@pi-controller/trust";
import type { Cleanup, PeerProcess } from "./peer-process.ts";
import { STRANGER_TIMEOUT_MS, type Stranger, startStranger } from "./strangers.ts";

/** The parsed contents of a card. */
export interface StolenCard {
  readonly directory: string;
  readonly node: NodeId;
  readonly nodeKey: NodeKey;
  readonly privateKey: Awaited<ReturnType<typeof loadOrCreateIdentity>>["privateKey"];
  readonly trust: Trust;
  readonly networkKey: Uint8Array;
}

/** Copies the data of a peer, which must be stopped. */
export function copyCard(cleanup: Cleanup, peer: PeerProcess): string {
  const copy = join(cleanup.temporaryDirectory("stolen-card-"), "data");
  cpSync(peer.dataDirectory, copy, { recursive: true, preserveTimestamps: true });
  return copy;
}

export async function readCard(cleanup: Cleanup, directory: string): Promise<StolenCard> {
  const { privateKey, peer: node } = await loadOrCreateIdentity(directory);
  const nodeKey = nodeKeyOf(node, privateKey);
  const store = TrustStore.open(directory);
  if (store === undefined) throw new Error("There is no mesh on this card");
  const common = { clock: systemClock(), logger: silentLogger };
  const trust = Trust.load({ ...common, store }, { buildDateMs: 0 });
  cleanup.add(() => trust.close());
  return { directory, node, nodeKey, privateKey, trust, networkKey: networkKeyOf(trust) };
}

/** A malicious member, which can send, write and admit anything. */
export class Rogue {
  readonly stranger: Stranger;
  readonly documents: Documents;
  readonly #victims: readonly { readonly node: NodeId; readonly address: string }[];

  private constructor(stranger: Stranger, documents: Documents, victims: Rogue["victims"]) {
    this.stranger = stranger;
    this.documents = documents;
    this.#victims = victims;
  }

  /** Starts with all that is on the card, connected to the given peers. */
  static async start(
    cleanup: Cleanup,
    card: StolenCard,
    victims: readonly { readonly node: NodeId; readonly address: string }[],
  ): Promise<Rogue> {
    const { networkKey, privateKey, trust } = card;
    const introduction = trustIntroduction({ trust });
    const stranger = await startStranger(cleanup, { networkKey, privateKey, introduction });
    const { network, gossip } = stranger;
    const documents = new Documents({
      network,
      gossip,
      clock: systemClock(),
      random: systemRandom(),
      logger: silentLogger,
      store: levelStore({ directory: join(card.directory, "documents") }),
      reachablePeers: () => network.status().connections.map(({ peer }) => peer),
    });
    await documents.start(new AbortController().signal);
    cleanup.add(() => documents.stop());
    const rogue = new Rogue(stranger, documents, victims);
    for (const { node, address } of victims) stranger.addressBook.add(node, [address]);
    await rogue.connect();
    return rogue;
  }

  get victims(): readonly { readonly node: NodeId; readonly address: string }[] {
    return this.#victims;
  }

  /** @returns how each dial went */
  async connect(): Promise<readonly string[]> {
    return Promise.all(
      this.#victims.map(
        async ({ node }) => (await this.stranger.network.dial({ peer: node }, STRANGER_TIMEOUT_MS)).outcome,
      ),
    );
  }

  /** Overwrites statements in the shared document, and also sends them directly to each victim. */
  async state(envelopes: readonly Envelope[]): Promise<void> {
    await this.documents.mesh.transact((transaction) => {
      for (const envelope of envelopes) transaction.put(trustCollection, keyOfText(envelope), envelope);
    });
    const news = new TextEncoder().encode(JSON.stringify({ envelopes }));
    for (const { node } of this.#victims) {
      await this.stranger.network.request(node, "trust.news", news, { timeoutMs: STRANGER_TIMEOUT_MS });
    }
  }
}

/** A fake authority, which signs with a different key. */
export function falseAuthority(seed: Uint8Array) {
  return signingKey({ kind: "authority" }, seed);
}

function keyOfText({ statement }: Envelope): string {
  return keyOf(statementSchema.parse(JSON.parse(statement)) satisfies Statement);
}

/** Signs whatever the attacker likes, with a higher version than anybody has used. */
export function forge(draft: StatementDraft, ...keys: SigningKey[]): Envelope {
  return signStatement({ version: 1_000, issuedAt: new Date().toISOString(), ...draft } as Statement, keys);
}

/** Each draft signed by a fake authority, by the node itself, and by a user that the attacker created. */
export function forgeries({ nodeKey }: StolenCard, user: UserId, draft: StatementDraft): Envelope[] {
  const impostor = signingKey({ kind: "user", user }, newSeed());
  return [falseAuthority(newSeed()), nodeKey, impostor].map((key) => forge(draft, key));
}
