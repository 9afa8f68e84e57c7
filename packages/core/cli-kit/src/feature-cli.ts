import type { CommandEntry } from "./command.ts";
import type { CustomCommand } from "./custom-command.ts";
import type { NameCatalog } from "./name-catalog.ts";

/** A feature's part of `pictl`. The feature exports it as `cli` from its `./cli` entry. */
export interface FeatureCli {
  /** The procedure `NOUN.VERB` is the command `NOUN VERB`, unless its noun has other words here, as in `{ roles: "users roles" }`. */
  readonly nouns?: Readonly<Record<string, string>>;
  /** The names of commands that only mirror a route for the page or for another command. They work, but nothing lists them. */
  readonly hidden?: readonly string[];
  /** Its verbs of `pictl apps` are for apps in clusters. If Compose apps have the same verb, the app's kind decides which one runs. */
  readonly isForClusterApps?: true;
  /** Options for the commands that are generated from procedures; see `command`. */
  readonly commands?: readonly CommandEntry[];
  /** Hand-written commands by their whole names. One replaces the generated command of that name. */
  readonly customCommands?: Readonly<Record<string, CustomCommand>>;
  /** The kinds of objects that people refer to by name. Messages use the key, as in "There is no backup target called x". */
  readonly catalogs?: Readonly<Record<string, NameCatalog>>;
  /**
   * The catalog that a field refers to, keyed by `PROCEDURE FLAG`, or by `NOUN FLAG` for all procedures of that noun; the former wins.
   * Null marks the name of a new object. Ids of nodes and users need no entry, because their schemas identify them.
   */
  readonly references?: Readonly<Record<string, string | null>>;
}
