import { type Documents, defineCollection } from "@pi-controller/document";
import type { KnownNodes } from "@pi-controller/feature";
import type { Host } from "@pi-controller/hosts";
import { nodeIdSchema } from "@pi-controller/schema";
import { type NodeVersionView, nodeVersionViewSchema } from "./contract/index.ts";

/** What a node says of its own installation, in its own document: others know it when it is off, too. */
const nodeVersionsCollection = defineCollection({
  name: "peer-version",
  schema: nodeVersionViewSchema
    .pick({ version: true, architecture: true, obstacle: true })
    .extend({ node: nodeIdSchema }),
});

const NO_PACKAGE =
  "Pi-Controller was not installed from its Debian package: upgrade it the way it was installed";
const NO_HELPER =
  "Its root helper is turned off: upgrade it there with apt, or start pi-controller-helper.socket";
const UNKNOWN = "Its version cannot be upgraded from here yet: install the newer package there once";

export interface NodeVersionsComponents {
  readonly documents: Pick<Documents, "own" | "node">;
  readonly nodes: KnownNodes;
  readonly host: Pick<Host, "installedPeer">;
  /** Whether this peer can have its machine changed at all. */
  readonly hasRoot: () => boolean;
}

/** Which version each node has. */
export class NodeVersions {
  readonly #components: NodeVersionsComponents;

  constructor(components: NodeVersionsComponents) {
    this.#components = components;
  }

  /** Tells the others what this node has, if that has changed. */
  async tell(): Promise<void> {
    const { documents, hasRoot, host, nodes } = this.#components;
    const { architecture, version } = await host.installedPeer();
    const obstacle = version === null || architecture === null ? NO_PACKAGE : hasRoot() ? null : NO_HELPER;
    const records = documents.own.collection(nodeVersionsCollection);
    const record = { node: nodes.self, version, architecture, obstacle };
    if (JSON.stringify(records.get(nodes.self)) === JSON.stringify(record)) return;
    await records.put(nodes.self, record);
  }

  /** By name. */
  all(): readonly NodeVersionView[] {
    const { documents, nodes } = this.#components;
    const views = nodes.all().map((id) => {
      const record = documents.node(id).collection(nodeVersionsCollection).get(id);
      return {
        id,
        name: nodes.nameOf(id),
        isAlive: nodes.isAlive(id),
        version: record?.version ?? null,
        architecture: record?.architecture ?? null,
        obstacle: record === undefined ? UNKNOWN : record.obstacle,
      };
    });
    return views.toSorted((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  }
}
