import { MeshError, type NodeId } from "@pi-controller/schema";
import type { LogSource, SourcePage } from "./log-sources.ts";

export interface LoggingNode {
  readonly id: NodeId;
  readonly name: string;
}

export interface NodeEntry<Entry> {
  readonly node: LoggingNode;
  readonly entry: Entry;
}

/** What one node answered. Either `page` or `error` is set. */
export interface NodeAnswer<Entry> {
  readonly node: LoggingNode;
  readonly page?: SourcePage<Entry>;
  readonly error?: MeshError;
}

export interface MergedPage<Entry> {
  /** Oldest first. */
  readonly entries: readonly NodeEntry<Entry>[];
  /** In the order of the nodes. */
  readonly answers: readonly NodeAnswer<Entry>[];
}

const CONCURRENT_CALLS = 16;

/** Keeps a position in the log of each node. */
export class MergedLog<Entry extends { readonly time: string }> {
  readonly #source: LogSource<Entry>;
  readonly #cursors = new Map<NodeId, string>();

  constructor(source: LogSource<Entry>) {
    this.#source = source;
  }

  /** Reads the latest entries of a node at first, and then what is new. A node that fails keeps its position. */
  async next(nodes: readonly LoggingNode[]): Promise<MergedPage<Entry>> {
    const answers: NodeAnswer<Entry>[] = [];
    const remaining = nodes.entries();
    const work = async () => {
      for (const [index, node] of remaining) answers[index] = await this.#ask(node);
    };
    await Promise.all(Array.from({ length: CONCURRENT_CALLS }, work));
    const entries = answers.flatMap(({ node, page }) => page?.items.map((entry) => ({ node, entry })) ?? []);
    return { entries: entries.toSorted(byTime), answers };
  }

  async #ask(node: LoggingNode): Promise<NodeAnswer<Entry>> {
    try {
      const page = await this.#source(node.id, this.#cursors.get(node.id));
      if (page.cursor !== null) this.#cursors.set(node.id, page.cursor);
      return { node, page };
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      return { node, error };
    }
  }
}

/** Entries of the same millisecond keep their order. */
export function byTime(
  one: NodeEntry<{ readonly time: string }>,
  other: NodeEntry<{ readonly time: string }>,
): number {
  return Date.parse(one.entry.time) - Date.parse(other.entry.time);
}
