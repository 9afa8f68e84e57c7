import { type Documents, defineCollection } from "@pi-controller/document";
import type { FeatureContext, KnownNodes } from "@pi-controller/feature";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import { type NodeSystemView, nodeSystemViewSchema } from "../contract/index.ts";
import type { UpgradeClient } from "../root/index.ts";

/** Each node's operating system, in its own document, so that it is known while the node is offline. */
const nodeSystemsCollection = defineCollection({
  name: "system-version",
  backup: { omitted: "derived" },
  schema: nodeSystemViewSchema
    .pick({ operatingSystem: true, kernel: true, obstacle: true, heldPackages: true })
    .extend({ node: nodeIdSchema }),
});

const NO_SECOND = "Its SD card has no usable second system: install Debian's updates in place instead";
const NO_HELPER =
  "Its root helper is turned off: upgrade it with apt on the node, or start pi-controller-helper.socket";
const UNKNOWN = "Its version of Pi-Controller does not support system upgrades: upgrade Pi-Controller first";

/** Whether a node has published that it can upgrade into a second system. */
export function hasSecondSystem(documents: Pick<Documents, "node">, node: NodeId): boolean {
  return documents.node(node).collection(nodeSystemsCollection).get(node)?.obstacle === null;
}

export interface NodeSystemsComponents extends Pick<FeatureContext, "boardOf"> {
  readonly documents: Pick<Documents, "own" | "node">;
  readonly nodes: KnownNodes;
  readonly host: Pick<UpgradeClient, "installedSystem">;
  /** Whether this peer can run root actions. */
  readonly hasRoot: () => boolean;
}

/** The operating system of each node. */
export class NodeSystems {
  readonly #components: NodeSystemsComponents;

  constructor(components: NodeSystemsComponents) {
    this.#components = components;
  }

  /** Publishes this node's system if it has changed. */
  async publish(): Promise<void> {
    const { documents, hasRoot, host, nodes } = this.#components;
    const { hasSecond, heldPackages, kernel, operatingSystem } = await host.installedSystem();
    const obstacle = !hasSecond ? NO_SECOND : hasRoot() ? null : NO_HELPER;
    const records = documents.own.collection(nodeSystemsCollection);
    const record = { node: nodes.self, operatingSystem, kernel, obstacle, heldPackages };
    if (JSON.stringify(records.get(nodes.self)) === JSON.stringify(record)) return;
    await records.put(nodes.self, record);
  }

  /** Sorted by name. */
  all(): readonly NodeSystemView[] {
    const { boardOf, documents, nodes } = this.#components;
    const views = nodes.all().map((id) => {
      const record = documents.node(id).collection(nodeSystemsCollection).get(id);
      return {
        id,
        name: nodes.nameOf(id),
        isAlive: nodes.isAlive(id),
        operatingSystem: record?.operatingSystem ?? null,
        kernel: record?.kernel ?? null,
        obstacle: record === undefined ? UNKNOWN : record.obstacle,
        heldPackages: record?.heldPackages ?? [],
        simulated: boardOf(id)?.simulated ?? false,
      };
    });
    return views.toSorted((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  }
}
