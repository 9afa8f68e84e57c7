import { listClusterNodes } from "@pi-controller/clusters/contract";
import type { GpioView } from "@pi-controller/pins/contract";
import { allPages } from "../all-pages.ts";
import { connectTo } from "../connection/connect.ts";
import { connectionOf, readSettings, settingsFile } from "../connection/contexts.ts";
import type { ValueType } from "../input/fields.ts";
import { type CatalogName, labelOf, matching } from "../names/catalogs.ts";
import { MeshNames } from "../names/mesh-names.ts";
import { once } from "../once.ts";

/** Bash inserts a candidate unquoted, so any other name is replaced with its id. */
const SHELL_SAFE = /^[\w/][\w.+@/-]*$/;

/** The values that completion offers for an argument. */
export class ValueSource {
  readonly #env: NodeJS.ProcessEnv;
  readonly #client: () => ReturnType<typeof connectTo>;
  readonly #names: MeshNames;

  /** @param context the mesh to ask; the current one when left out */
  constructor(env: NodeJS.ProcessEnv, context?: string) {
    this.#env = env;
    this.#client = once(async () => connectTo(await connectionOf(env, context)));
    this.#names = new MeshNames(this.#client);
  }

  async of(type: ValueType): Promise<readonly string[]> {
    switch (type.kind) {
      case "list":
        return this.of(type.of);
      case "object":
        return type.fields[0] === undefined ? [] : this.of(type.fields[0].type);
      case "switch":
        return ["yes", "no"];
      case "choice":
        return type.choices;
      case "pin value":
        return ["high", "low"];
      case "reference":
        return this.names(type.to);
      case "reservation":
        return this.#reservations();
      case "duration":
      case "entries":
      case "number":
      case "text":
      case "token":
        return [];
    }
  }

  /** @param node the name of the node whose objects are wanted */
  async names(kind: CatalogName, node?: string): Promise<readonly string[]> {
    const entries = await this.#names.entries(
      kind,
      node === undefined ? {} : { node: await this.#names.id("node", node) },
    );
    return entries.flatMap((entry) => {
      const label = labelOf(entry, entries);
      const alias = kind === "node" ? (entry.alias ?? "") : "";
      const isOffered = SHELL_SAFE.test(alias) && matching(entries, alias).length === 1;
      return [SHELL_SAFE.test(label) ? label : entry.id, ...(isOffered ? [alias] : [])];
    });
  }

  async clusterNodes(id: string): Promise<readonly string[]> {
    const client = await this.#client();
    const [{ items }, labels] = await Promise.all([
      client.call(listClusterNodes, { id }),
      this.#names.labels("node"),
    ]);
    return items.map(({ node }) => labels.get(node) ?? node);
  }

  async contexts(): Promise<readonly string[]> {
    return Object.keys((await readSettings(settingsFile(this.#env))).contexts);
  }

  /** Nodes, or after a node its reserved pins. @param words the arguments so far */
  async pins([node, pin]: readonly string[]): Promise<readonly string[]> {
    if (node === undefined) return this.names("node");
    return pin === undefined ? ((await this.reservedPins(node)) ?? []) : [];
  }

  /** @returns undefined if `node` is not a node */
  async reservedPins(node: string): Promise<readonly string[] | undefined> {
    const [found] = matching(await this.#names.entries("node"), node);
    if (found === undefined) return undefined;
    return (await this.#granted()).filter((each) => each.node === found.id).map(({ resource }) => resource);
  }

  async #reservations(): Promise<readonly string[]> {
    const [granted, labels] = await Promise.all([this.#granted(), this.#names.labels("node")]);
    return granted.map(({ node, resource }) => `${labels.get(node) ?? node}/${resource}`);
  }

  async #granted(): Promise<readonly GpioView[]> {
    const client = await this.#client();
    return (await allPages((page) => client.gpio.list({ ...page, state: "granted" }))).items;
  }
}
