import type { FeatureContext } from "@pi-controller/feature";
import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import {
  type Candidate,
  dataKeyOf,
  Secrets,
  type SecretsContext,
  secretsFormat,
} from "@pi-controller/feature/secrets";
import { refusalOf } from "@pi-controller/feature/signing";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import type { ClusterDirectory } from "../cluster-directory.ts";
import { clusterIdSchema, clusterTemplates, type TemplateSpec } from "../contract/index.ts";
import type { manifest } from "../manifest.ts";
import { formerTemplates } from "../migrations/index.ts";
import { ownKubeNode } from "../own-kube-node.ts";
import { MAX_TEMPLATE_MESSAGE_BYTES } from "../records.ts";
import { revisionIn } from "./revision-text.ts";

export interface TemplateRecordsComponents
  extends ResourceContext,
    SecretsContext,
    Pick<FeatureContext<typeof manifest>, "evidence" | "state"> {
  readonly directory: Pick<ClusterDirectory, "all" | "nodesOf">;
}

/** Why a node asks for a template: the proof that a user's request needs it, and the cluster that the user is changing. */
const readerSchema = z.object({ evidence: z.string(), cluster: clusterIdSchema.optional() });
export type Reader = z.infer<typeof readerSchema>;

/** The signed templates, and their contents, which three nodes and the cluster nodes that use them hold. */
export class TemplateRecords {
  readonly resources: ResourceStore<TemplateSpec>;
  readonly secrets: Secrets;
  readonly #components: TemplateRecordsComponents;

  constructor(components: TemplateRecordsComponents) {
    this.#components = components;
    this.resources = new ResourceStore<TemplateSpec>(components, clusterTemplates, {
      checkDeletion: ({ name }) => this.#requireUnused(name),
      restorable: (spec) => this.#restorable(spec),
      conflicts: { note: "The templates' contents are not compared, because they may hold secrets." },
      formerly: formerTemplates,
    });
    this.secrets = new Secrets(components, {
      name: clusterTemplates.kind,
      file: components.state.open("templates", secretsFormat),
      maxBytes: MAX_TEMPLATE_MESSAGE_BYTES,
      prepare: () => this.resources.log.adopt(),
      placementOf: (secret) => this.#placementOf(secret),
      sealedAs: ({ text }) => [dataKeyOf(revisionIn(text).salt)],
      mayFetch: (node, _secret, reason) => this.#mayRead(node, reason),
    });
    this.resources.observe(() => this.secrets.update());
  }

  /** The members that have a revision and are alive. */
  sourcesOf(revision: string): NodeId[] {
    return this.secrets.holdersOf(revision).filter((node) => this.#components.nodes.isAlive(node));
  }

  /** These revisions, newest first, followed by the present ones that must stay. */
  withNeeded(name: string, [newest = "", ...others]: readonly string[]): string[] {
    const present = this.resources.find(name)?.spec.revisions ?? [];
    const used = this.#usesOf(name).map(({ revision }) => revision);
    const inUse = [...others, ...present].filter((revision) => used.includes(revision));
    // The previous revision stays too, because another node may just be starting to roll it out.
    return [...new Set([newest, ...present.slice(0, 1), ...inUse])];
  }

  /** A node has another revision than its cluster during a rollout, and after missing one. */
  #usesOf(name: string): { readonly cluster: string; readonly revision: string }[] {
    const { directory } = this.#components;
    return directory
      .all()
      .flatMap((cluster) =>
        [cluster, ...directory.nodesOf(cluster).map(({ record }) => record)].flatMap(({ template }) =>
          template?.name === name ? [{ cluster: cluster.id, revision: template.revision }] : [],
        ),
      );
  }

  #requireUnused(name: string): void {
    const [use] = this.#usesOf(name);
    if (use === undefined) return;
    const message = `Cluster ${use.cluster} uses the template ${name}: first roll out another one to all its nodes, or none`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }

  /** Clusters may use revisions from either side of a split, so it keeps both. */
  #restorable(spec: TemplateSpec): TemplateSpec | string {
    const [revision = ""] = spec.revisions;
    const isCurrent = this.resources.find(spec.name)?.spec.revisions[0] === revision;
    if (isCurrent || this.sourcesOf(revision).length > 0)
      return { ...spec, revisions: this.withNeeded(spec.name, spec.revisions) };
    return "No running node has this edit's contents. Start the nodes that are off, or apply the template's file again";
  }

  #placementOf({ digest }: Candidate) {
    const { log } = this.resources;
    const namesIt = (content: Readonly<Record<string, unknown>> | null) =>
      Array.isArray(content?.["revisions"]) && content["revisions"].includes(digest);
    const heads = log.ids().flatMap((id) => log.headsOf({ id, part: "" }));
    const name = heads.find(({ content }) => namesIt(content))?.name;
    if (name !== undefined)
      return { isUsedHere: ownKubeNode(this.#components).get()?.template?.name === name };
    return log.unverified().some(({ content }) => namesIt(content)) ? ("kept" as const) : undefined;
  }

  /** Being in a cluster is not enough, because any member can claim that. */
  async #mayRead(node: NodeId, reason: unknown): Promise<boolean> {
    const reader = readerSchema.safeParse(reason).data;
    if (reader === undefined) return false;
    const { cluster, evidence } = reader;
    const refusal = refusalOf(await this.#components.evidence.verify(evidence, node), {
      anyOf: [
        { verb: "get", resource: "k3s-releases" },
        { verb: "create", resource: "k3s-releases" },
        { verb: "create", resource: "clusters" },
        { verb: "update", resource: "clusters", ...(cluster !== undefined && { name: cluster }) },
      ],
    });
    return refusal === undefined;
  }
}
