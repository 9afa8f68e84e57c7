import {
  type HandOverRequest,
  type ProvenHolders,
  provenHolders,
} from "@pi-controller/feature/proven-holders";
import type { SecretSettings } from "@pi-controller/feature/secret-settings";
import { askPeer } from "@pi-controller/mesh";
import { Reconciler, type Service, Subscriptions } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { ownKubeNode } from "../own-kube-node.ts";
import type { ClustersComponents } from "../ports.ts";
import {
  HAND_OVER_TEMPLATE,
  MAX_TEMPLATE_MESSAGE_BYTES,
  type PackedRevision,
  packedRevisionsSchema,
  type TemplateRecord,
  templateContentsMethod,
  templateRecordSchema,
} from "../records.ts";

export const TRANSFER = { timeoutMs: 30_000 } as const;
const REBALANCE = { initialMs: 5_000, maximumMs: 60_000, jitterFraction: 0.2 } as const;

export type TemplateSettings = SecretSettings<TemplateRecord, PackedRevision[]>;
export type PlacementComponents = Pick<
  ClustersComponents,
  "clock" | "documents" | "logger" | "network" | "nodes" | "random" | "trust"
>;

/** Keeps a template's contents on three holders, and on the cluster nodes that use it. Other nodes erase their copies. */
export class TemplatePlacement implements Service {
  readonly name = "holders of cluster templates";
  readonly #components: PlacementComponents;
  readonly #settings: TemplateSettings;
  readonly #proven: ProvenHolders<TemplateRecord, PackedRevision[]>;
  readonly #reconciler: Reconciler;
  readonly #subscriptions = new Subscriptions();

  constructor(components: PlacementComponents, settings: TemplateSettings) {
    this.#components = components;
    this.#settings = settings;
    this.#proven = provenHolders<TemplateRecord, PackedRevision[]>(components, {
      secrets: settings,
      collection: "held-cluster-templates",
      method: { name: HAND_OVER_TEMPLATE, maxRequestBytes: MAX_TEMPLATE_MESSAGE_BYTES, ...TRANSFER },
      schema: z.object({ record: templateRecordSchema, secret: packedRevisionsSchema }),
      saltOf: (revisions) => revisions.map(({ salt }) => salt).join(),
      isNeededHere: ({ name }) => ownKubeNode(components).get()?.template?.name === name,
    });
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#rebalance(),
      failureMessage: "Could not hand on the cluster templates",
      retry: REBALANCE,
    });
  }

  async start(): Promise<void> {
    const rebalance = () => this.#reconciler.trigger();
    this.#subscriptions.add(this.#settings.observe(rebalance), this.#components.trust.observe(rebalance));
    rebalance();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    await this.#reconciler.settled();
  }

  answer(request: HandOverRequest): Promise<Uint8Array> {
    return this.#proven.answer(request);
  }

  /** Hands new contents to their first holders. */
  async spread(record: TemplateRecord, secret: PackedRevision[]): Promise<void> {
    await this.#proven.holders.announce();
    await this.#proven.holders.spread({ record, secret });
  }

  /** The other nodes that claim to hold the contents. */
  holdersOf(record: TemplateRecord): readonly NodeId[] {
    return this.#proven.holders.of({ record });
  }

  /** Those of them that are alive. */
  sourcesOf(record: TemplateRecord): readonly NodeId[] {
    return this.holdersOf(record).filter((node) => this.#components.nodes.isAlive(node));
  }

  /** @returns unverified contents. @throws MeshError if the node lacks them, or has not lent them to this one */
  fetch(node: NodeId, digest: string): Promise<PackedRevision[]> {
    return askPeer(this.#components.network, node, templateContentsMethod, { digest }, TRANSFER);
  }

  async #rebalance(): Promise<void> {
    await this.#proven.holders.announce();
    await this.#proven.holders.rebalance();
    if (this.#settings.all().some(({ secret }) => secret !== undefined)) this.#reconciler.retryLater();
  }
}
