import { defineCollection } from "@pi-controller/document";
import { SerialQueue } from "@pi-controller/runtime";
import * as z from "zod";
import type { UpdatesComponents } from "./components.ts";
import { chainId, followChain, type KeyChain, type ReleaseKey } from "./key-chain.ts";
import { readReleaseKey } from "./openpgp.ts";

type Components = Pick<UpdatesComponents, "documents" | "nodes">;

/**
 * In a node's own document. The records outlive the setting, so that no mirror can bring back a replaced key. A restored mesh
 * learns them again from its package and its first check.
 */
export const keyListsCollection = defineCollection({
  name: "update-keys",
  backup: { omitted: "derived" },
  schema: z.object({ chain: z.string(), list: z.string(), signatures: z.array(z.string()) }),
});

/** Where trust in a publisher starts. */
export interface TrustAnchor {
  /** Any key that the publisher has had, from the installed package or from a user. */
  readonly key: ReleaseKey;
  /** The key lists of the installed package, which may be another publisher's. */
  readonly installedLists: readonly unknown[];
}

export interface CurrentKeys {
  /** Empty for a publisher without a root, or before the first check. */
  readonly chain: KeyChain;
  /** The only key whose releases are accepted. */
  readonly releaseKey: ReleaseKey;
}

/** The newest keys of a publisher that this node or any other member has seen. Each node verifies them itself. */
export class PublisherKeys {
  readonly #components: Components;
  readonly #anchor: TrustAnchor;
  /** Only grows, even if the card is full or a member withdraws its records. */
  #chain: KeyChain = [];
  /** So that a slower verification cannot replace a longer chain. */
  readonly #following = new SerialQueue();

  constructor(components: Components, anchor: TrustAnchor) {
    this.#components = components;
    this.#anchor = anchor;
  }

  async current(): Promise<CurrentKeys> {
    const { documents, nodes } = this.#components;
    const { installedLists, key } = this.#anchor;
    const stored = [...new Set([nodes.self, ...nodes.all()])].flatMap((node) => {
      const lists = documents.node(node).collection(keyListsCollection).all();
      return [...Map.groupBy(lists, ({ chain }) => chain).values()];
    });
    const chain = await this.#follow([installedLists, ...stored]);
    return { chain, releaseKey: chain.at(-1)?.releaseKey ?? key };
  }

  /** Accepts those of the lists that continue the chain. @throws MeshError as `save` */
  async learn(offered: readonly unknown[]): Promise<void> {
    await this.current();
    await this.#follow([offered]);
    await this.save();
  }

  /** Copies new lists into this node's document, so that it depends on no other member. @throws MeshError as `Collection.put` */
  async save(): Promise<void> {
    const { chain } = await this.current();
    const records = this.#components.documents.own.collection(keyListsCollection);
    for (const [index, { signed }] of chain.entries()) {
      // Records are read in the order of their ids.
      const id = `${chainId(chain)}/${String(index + 1).padStart(4, "0")}`;
      if (records.get(id)?.list !== signed.list) await records.put(id, { chain: chainId(chain), ...signed });
    }
  }

  #follow(offers: readonly (readonly unknown[])[]): Promise<KeyChain> {
    return this.#following.run(async () => {
      this.#chain = await followChain(
        readReleaseKey,
        { pinned: this.#anchor.key, known: this.#chain },
        offers,
      );
      return this.#chain;
    });
  }
}

/** Only a warning, because a wrong clock must not keep a node from upgrading. */
export function expiryWarning({ chain }: CurrentKeys, nowMs: number): string | undefined {
  const expiresAtMs = chain.at(-1)?.expiresAtMs;
  if (expiresAtMs === undefined || nowMs <= expiresAtMs) return undefined;
  const day = new Date(expiresAtMs).toISOString().slice(0, 10);
  return `The release key expired on ${day}, and may have been replaced. Check the release address and this node's clock before you upgrade`;
}
