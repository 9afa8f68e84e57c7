import type { Client } from "@pi-controller/client";
import { MeshError } from "@pi-controller/schema";
import { didYouMean } from "../suggest.ts";
import { type CatalogName, type CatalogQuery, catalogs, type Entry, labelOf, matching } from "./catalogs.ts";

/** Translates between the names that people use and the ids that the API takes. Each list is fetched once. */
export class MeshNames {
  readonly #client: () => Promise<Pick<Client, "call">>;
  readonly #lists = new Map<string, Promise<readonly Entry[]>>();
  readonly #found = new Map<string, Entry>();

  constructor(client: () => Promise<Pick<Client, "call">>) {
    this.#client = client;
  }

  /**
   * @param node see `CatalogQuery.node`
   * @throws MeshError NOT_FOUND for an unknown name; INVALID_ARGUMENT for a name that several objects have
   */
  async id(kind: CatalogName, text: string, node?: string): Promise<string> {
    const { idPattern } = catalogs[kind];
    if (idPattern === undefined) return text;
    const mayBeId = idPattern.test(text);
    // No name looks like a node's id, which saves a request.
    if (mayBeId && kind === "node") return text;
    const found = await this.#find(kind, text, node).catch((error: unknown) => {
      // The right to act on an object does not include the right to list all of them.
      if (mayBeId && isDenied(error)) return [];
      throw error;
    });
    const [entry, another] = found;
    if (entry === undefined) {
      if (mayBeId) return text;
      const hint = didYouMean(text, [...(await this.labels(kind)).values()]);
      throw new MeshError("NOT_FOUND", `There is no ${kind} called ${text}${hint === "" ? "" : `.${hint}`}`);
    }
    this.#found.set(entry.id, entry);
    if (another === undefined) return entry.id;
    const ids = found.map(({ id }) => id).join(", ");
    throw new MeshError(
      "INVALID_ARGUMENT",
      `Several ${kind}s are called ${text}; give the id instead: ${ids}`,
    );
  }

  /** The text to show in place of each id. */
  async labels(kind: CatalogName): Promise<ReadonlyMap<string, string>> {
    const entries = await this.#entriesOrNone(kind);
    return new Map(entries.map((entry) => [entry.id, labelOf(entry, entries)]));
  }

  /** Those of the given nodes that have a simulated board. */
  async simulated(ids: readonly string[]): Promise<readonly Entry[]> {
    const seen = ids.flatMap((id) => this.#found.get(id) ?? []);
    const nodes = seen.length === ids.length ? seen : await this.#entriesOrNone("node");
    return [...new Set(nodes)].filter(({ id, isSimulated }) => isSimulated === true && ids.includes(id));
  }

  entries(kind: CatalogName, query: CatalogQuery = {}): Promise<readonly Entry[]> {
    const key = JSON.stringify([kind, query]);
    const list = this.#lists.get(key) ?? this.#client().then((client) => catalogs[kind].list(client, query));
    this.#lists.set(key, list);
    return list;
  }

  /** Makes the next lookup fetch its list again. */
  forget(): void {
    this.#lists.clear();
  }

  /** Output with ids is better than no output, so a list that cannot be fetched counts as empty. */
  #entriesOrNone(kind: CatalogName): Promise<readonly Entry[]> {
    return this.entries(kind).catch((error: unknown) => {
      if (error instanceof MeshError) return [];
      throw error;
    });
  }

  async #find(kind: CatalogName, text: string, node?: string): Promise<readonly Entry[]> {
    const own = matching(await this.entries(kind, { search: text, node }), text);
    // It may have been approved already, which the node then explains.
    if (own.length === 0 && kind === "pending node") return this.#find("node", text);
    if (own.length > 0 || catalogs[kind].isPerUser !== true) return own;
    try {
      return matching(await this.entries(kind, { all: true }), text);
    } catch (error) {
      if (isDenied(error)) return [];
      throw error;
    }
  }
}

function isDenied(error: unknown): boolean {
  return error instanceof MeshError && error.code === "PERMISSION_DENIED";
}
