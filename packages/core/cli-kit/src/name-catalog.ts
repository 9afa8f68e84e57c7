import type { Caller } from "./caller.ts";

export interface Entry {
  /** The value that the API takes. */
  readonly id: string;
  readonly name?: string | null | undefined;
  /** Accepted too, unless it is another entry's name. */
  readonly alias?: string | null | undefined;
  /** Set for a node with a simulated board. */
  readonly isSimulated?: boolean;
}

export interface CatalogQuery {
  /** Include other users' objects, which takes more rights. */
  readonly all?: boolean;
  /** A name that is looked for. A long list may leave out the entries that cannot match. */
  readonly search?: string;
  /** The id of the node that the command is for, where objects belong to a node. */
  readonly node?: string | undefined;
}

/** One kind of object that commands refer to. Completion, name lookup and output all read it, so that they agree. */
export interface NameCatalog {
  list(client: Caller, query: CatalogQuery): Promise<readonly Entry[]>;
  /** A typical name, for the examples in the help. */
  readonly sample?: string;
  /** The form of an id. Left out for objects that have no name besides their id. */
  readonly idPattern?: RegExp;
  /** The objects belong to users, and are listed with `all` when the user has none of that name. */
  readonly isPerUser?: true;
  /** Another catalog to search when this one has no match. */
  readonly fallback?: string;
}

/** Port: translates between names and ids. `kind` is the name of a catalog, such as `node`. */
export interface NameLookup {
  /** @throws MeshError NOT_FOUND for an unknown name; INVALID_ARGUMENT for a name that several objects have */
  id(kind: string, text: string, node?: string): Promise<string>;
  entries(kind: string, query?: CatalogQuery): Promise<readonly Entry[]>;
  /** The text to show in place of each id. */
  labels(kind: string): Promise<ReadonlyMap<string, string>>;
  /** Those of the given nodes that have a simulated board. */
  simulated(ids: readonly string[]): Promise<readonly Entry[]>;
}

/** A libp2p peer id, or the id of a node that was registered by hand. */
export const NODE_ID = "12D3KooW[1-9A-HJ-NP-Za-km-z]{44}|manual-[0-9a-f-]{36}";
export const NODE_ID_PATTERN = new RegExp(`^(?:${NODE_ID})$`);
/** Where the API does not restrict the form of an id, the node decides whether a word is one. */
export const ANY_ID_PATTERN = /^[\w:-]+$/;
export const SAMPLE_ULID = "01JBQ6ZK3V8X2M4N5P7R9S0T1W";

/** Entries for objects that have no name besides their id. */
export function idsOnly(items: readonly { readonly id: string }[]): readonly Entry[] {
  return items.map(({ id }) => ({ id }));
}

/** The entries that `text` refers to: by id, else by name, else by alias. */
export function matching(entries: readonly Entry[], text: string): readonly Entry[] {
  const byKey = (["id", "name", "alias"] as const).map((key) => entries.filter((each) => each[key] === text));
  return byKey.find((found) => found.length > 0) ?? [];
}

/** What to show for an entry so that it can be typed again: its name, or its id if the name is missing or shared. */
export function labelOf({ id, name }: Entry, entries: readonly Entry[]): string {
  return name && matching(entries, name).length === 1 ? name : id;
}
