import {
  type Caller,
  type CatalogQuery,
  didYouMean,
  type Entry,
  isRateLimited,
  labelOf,
  matching,
  type NameCatalog,
  type NameLookup,
} from "@pi-controller/cli-kit";
import { MeshError, slugOf } from "@pi-controller/schema";
import { findCatalog } from "../features.ts";
import { deviceNameOf } from "./device-name.ts";

/** Translates between the names that people use and the ids that the API takes. Each list is fetched once. */
export class MeshNames implements NameLookup {
  readonly #client: Caller;
  readonly #lists = new Map<string, Promise<readonly Entry[]>>();
  readonly #found = new Map<string, Entry>();
  /** The words that matched no name and were passed on as ids, each with its kind. */
  readonly #guesses = new Map<unknown, string>();

  constructor(client: Caller) {
    this.#client = client;
  }

  async id(kind: string, text: string, node?: string): Promise<string> {
    // A valid name needs no request, and never stands for another device's display name.
    if (kind === "device" && slugOf(text) !== text) return deviceNameOf(this.#client, text);
    const { idPattern } = catalogOf(kind);
    if (idPattern === undefined) return text;
    const mayBeId = idPattern.test(text);
    // No name looks like a node's id, which saves a request.
    if (mayBeId && kind === "node") return text;
    const found = await this.#find(kind, text, node).catch((error: unknown) => {
      // The API takes a node's name too, and an emergency stop must not fail at the look-up.
      if (kind === "node" && isRateLimited(error)) return [{ id: text, name: text }];
      // The right to act on an object does not include the right to list all of them.
      if (mayBeId && isDenied(error)) return [];
      throw error;
    });
    const [entry, another] = found;
    if (entry === undefined) {
      if (mayBeId) {
        this.#guesses.set(text, kind);
        return text;
      }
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

  async labels(kind: string): Promise<ReadonlyMap<string, string>> {
    const entries = await this.#entriesOrNone(kind);
    return new Map(entries.map((entry) => [entry.id, labelOf(entry, entries)]));
  }

  async simulated(ids: readonly string[]): Promise<readonly Entry[]> {
    const seen = ids.flatMap((id) => this.#found.get(id) ?? []);
    const nodes = seen.length === ids.length ? seen : await this.#entriesOrNone("node");
    return [...new Set(nodes)].filter(({ id, isSimulated }) => isSimulated === true && ids.includes(id));
  }

  entries(kind: string, query: CatalogQuery = {}): Promise<readonly Entry[]> {
    const key = JSON.stringify([kind, query]);
    const list = this.#lists.get(key) ?? catalogOf(kind).list(this.#client, query);
    this.#lists.set(key, list);
    return list;
  }

  /** A word that is no name, and that the node refuses as an id, refers to nothing. Other errors are returned unchanged. */
  explain(error: unknown, input: Readonly<Record<string, unknown>>): unknown {
    if (!(error instanceof MeshError) || error.code !== "INVALID_ARGUMENT") return error;
    const word = input[error.details.fields?.[0]?.field ?? ""];
    const kind = this.#guesses.get(word);
    if (kind === undefined) return error;
    return new MeshError("NOT_FOUND", `There is no ${kind} called ${String(word)}`, { cause: error });
  }

  /** Makes the next lookup fetch its list again. */
  forget(): void {
    this.#lists.clear();
  }

  /** Output with ids is better than no output, so a list that cannot be fetched counts as empty. */
  #entriesOrNone(kind: string): Promise<readonly Entry[]> {
    return this.entries(kind).catch((error: unknown) => {
      if (error instanceof MeshError) return [];
      throw error;
    });
  }

  async #find(kind: string, text: string, node?: string): Promise<readonly Entry[]> {
    const own = matching(await this.entries(kind, { search: text, node }), text);
    const { fallback, isPerUser } = catalogOf(kind);
    if (own.length === 0 && fallback !== undefined) return this.#find(fallback, text);
    if (own.length > 0 || isPerUser !== true) return own;
    try {
      return matching(await this.entries(kind, { all: true }), text);
    } catch (error) {
      if (isDenied(error)) return [];
      throw error;
    }
  }
}

function catalogOf(kind: string): NameCatalog {
  const catalog = findCatalog(kind);
  if (catalog === undefined)
    throw new MeshError("INTERNAL", `No feature declares the name catalog “${kind}”`);
  return catalog;
}

function isDenied(error: unknown): boolean {
  return error instanceof MeshError && error.code === "PERMISSION_DENIED";
}
