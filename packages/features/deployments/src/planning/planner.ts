import type { UploadedImage } from "@pi-controller/kube/images";
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { Plan } from "../contract/plan.ts";
import { formerImageOf } from "../migrations/store-image.ts";
import type { DeploymentsComponents, MeshCluster } from "../ports.ts";
import { type DeploymentRequest, hasVolumes, type Placement } from "../registry/model.ts";
import type { Revision } from "../registry/revisions.ts";
import { ENGINES, engineFor } from "../store/engines.ts";
import { askServers } from "./cluster-inspection.ts";
import { dependsOnPins } from "./eligibility.ts";
import { baseRevision, type NodePins, type PlanCluster } from "./facts.ts";
import { makePlan } from "./make-plan.ts";
import { availablePins, placementsOn } from "./node-pins.ts";
import { reportFreeStorage } from "./node-procedures.ts";
import { UptimeSurvey, type UptimeSurveyComponents } from "./uptime-survey.ts";

const ANSWER_WITHIN_MS = 3_000;

export interface PlannerComponents
  extends UptimeSurveyComponents,
    Pick<
      DeploymentsComponents,
      "appHosts" | "boardOf" | "clusters" | "describePins" | "findCluster" | "images" | "isNodeHost"
    > {}

export interface PlanRequest {
  readonly request: DeploymentRequest;
  /** The deployment's revisions, oldest first; empty if it is new. */
  readonly history: readonly Revision[];
  /** The numbers of the revisions that a cluster runs. */
  readonly inUse: readonly number[];
  /** The requests of the other deployments. */
  readonly others: readonly DeploymentRequest[];
  /** The revision that an undo brings back. Its images are used, even if their tags have been uploaded again since. */
  readonly restores?: Revision | undefined;
}

/** Gathers what the mesh knows about clusters, nodes and images, and plans with it. It changes nothing. */
export class Planner {
  readonly #components: PlannerComponents;
  readonly #uptimes: UptimeSurvey;

  constructor(components: PlannerComponents) {
    this.#components = components;
    this.#uptimes = new UptimeSurvey(components);
  }

  /** @returns a plan, which has `obstacles` if it cannot be carried out */
  async plan(input: PlanRequest, call: CallContext): Promise<Plan> {
    const { clusters, findCluster } = this.#components;
    const { history, request, restores } = input;
    const previous = baseRevision(history, request);
    const named = request.targetClusters.length > 0 ? request.targetClusters : request.candidateClusters;
    const described = clusters.names().map(async (id): Promise<PlanCluster> => {
      const cluster = findCluster(id);
      if (cluster === undefined) return { id, nodes: [] };
      const [described, inspection] = await Promise.all([
        named.length === 0 || named.includes(id) ? this.#describe(cluster, input, call) : { id, nodes: [] },
        // A cluster that the request does not name may still have its volumes.
        request.functions.some((spec) => hasVolumes(spec) || spec.host !== undefined)
          ? askServers(this.#components, cluster, request.name, call)
          : undefined,
      ]);
      return { ...described, inspection };
    });
    const [planClusters, images] = await Promise.all([Promise.all(described), this.#images(input)]);
    const takenHosts = await this.#takenHosts(input);
    return makePlan({
      request,
      previous,
      images,
      takenHosts,
      clusters: planClusters,
      isUndo: restores !== undefined,
    });
  }

  async #takenHosts({ others, request }: PlanRequest): Promise<Map<string, string>> {
    const { appHosts, isNodeHost } = this.#components;
    const ofDeployments = others.flatMap(({ functions, name }) =>
      functions.flatMap(({ host }) => (host === undefined ? [] : [[host, `the app ${name}`] as const])),
    );
    const ofApps = appHosts().map((host) => [host, "a Compose app"] as const);
    const taken = new Map<string, string>([...ofApps, ...ofDeployments]);
    for (const { host } of request.functions)
      if (host !== undefined && (await isNodeHost(host))) taken.set(host, "a node");
    return taken;
  }

  async #describe({ id, nodes }: MeshCluster, input: PlanRequest, call: CallContext): Promise<PlanCluster> {
    const components = this.#components;
    const uptimeOf = await this.#uptimes.measure(
      nodes.map(({ node }) => node),
      call,
    );
    const needsPins = input.request.functions.some(({ placement }) => dependsOnPins(placement));
    const { history, inUse, request } = input;
    const needsStorage = request.class.state !== null || request.functions.some(hasVolumes);
    const runningOn = (kubeName: string) =>
      history
        .filter((revision) => revision === history.at(-1) || inUse.includes(revision.number))
        .flatMap((revision) => placementsOn(revision, id, kubeName));
    const described = nodes.map(async ({ dataDisk, kubeName, node, role }) => ({
      ...uptimeOf(node),
      name: kubeName,
      isAlive: components.nodes.isAlive(node),
      isServer: role === "server",
      board: components.boardOf(node),
      dataDisk,
      pins: needsPins ? await this.#pinsOf(node, runningOn(kubeName), call) : undefined,
      freeStorageBytes: needsStorage ? await this.#freeStorageOf(node, call) : undefined,
    }));
    return { id, nodes: await Promise.all(described) };
  }

  async #pinsOf(
    node: NodeId,
    running: readonly Placement[],
    call: CallContext,
  ): Promise<NodePins | undefined> {
    const { describePins, logger } = this.#components;
    try {
      return availablePins(await describePins(node, { ...call, timeoutMs: ANSWER_WITHIN_MS }), running);
    } catch (error) {
      logger.info({ error, node }, "Failed to read a node's pins; planning without them");
      return undefined;
    }
  }

  async #freeStorageOf(node: NodeId, call: CallContext): Promise<number | undefined> {
    const { calls, logger, nodes } = this.#components;
    if (!nodes.isAlive(node)) return undefined;
    try {
      const report = await calls.call(reportFreeStorage, { node }, { ...call, timeoutMs: ANSWER_WITHIN_MS });
      return report.freeBytes;
    } catch (error) {
      logger.info({ error, node }, "Failed to read a node's free storage; planning without it");
      return undefined;
    }
  }

  async #images({ request, restores }: PlanRequest): Promise<Map<string, UploadedImage>> {
    const restored = restores?.plan.units[0]?.functions;
    const lookups = new Map(
      request.functions.map(({ image, name }) => [
        image,
        restored?.find((each) => each.name === name)?.image ?? image,
      ]),
    );
    if (request.class.state !== null) {
      const engine = engineFor(request.class.state.consistency);
      const { image } = ENGINES[engine];
      const isUploaded = (await this.#components.images.find(image)) !== undefined;
      lookups.set(image, isUploaded ? image : formerImageOf(engine));
    }
    const images = new Map<string, UploadedImage>();
    for (const [reference, lookup] of lookups) {
      const image = await this.#components.images.find(lookup);
      if (image !== undefined) images.set(reference, image);
    }
    return images;
  }
}
