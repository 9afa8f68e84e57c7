import { KubeClient, type KubeObject, KubeWatch, parseKubeAccess } from "@pi-controller/kube";
import {
  type Clock,
  type Logger,
  type Random,
  repeat,
  type Service,
  type Timer,
} from "@pi-controller/runtime";
import { claimKinds, type GpioQuotaSpec, GROUP, gpioQuota, VERSION } from "../contract/index.ts";
import { installDefinitions } from "../definitions/install.ts";
import { ownAccount } from "../definitions/roles.ts";
import { clusterContext } from "../evidence/cluster-context.ts";
import { ServiceAccountTokens } from "../evidence/service-account-tokens.ts";
import type { ClusterNode, MeshPinsPort, OwnKubeNode, ServiceAccount } from "../ports.ts";
import { ClaimsApi } from "./claims-api.ts";
import { ClusterPins } from "./cluster-pins.ts";
import { OrphanedPins } from "./orphaned-pins.ts";
import { PinClaims } from "./pin-claims.ts";
import { quotaStatus, usageOf } from "./quotas.ts";
import type { Claim, ClaimObject } from "./wanted.ts";
import { WorkQueue } from "./work-queue.ts";

const TOKEN_CHECK_MS = 60_000;
/** What no object stands behind is looked for so often. */
const ORPHANS_MS = 15_000;

export interface PinControllerComponents {
  /** The way to the cluster as its admin: see `Host`. */
  readonly kubeconfig: () => Promise<string>;
  readonly pins: MeshPinsPort;
  /** Nodes of the mesh that are in a cluster. */
  readonly nodesOf: (cluster: OwnKubeNode["cluster"]) => readonly ClusterNode[];
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

interface Quota extends KubeObject {
  readonly spec: GpioQuotaSpec;
  readonly status?: object;
}

export interface PinControllerOptions {
  readonly cluster: OwnKubeNode["cluster"];
  /** See `OwnKubeNode`. */
  readonly account?: ServiceAccount | undefined;
  /** When this program was built, in ms since 1970: definitions of a newer one stay. */
  readonly buildDateMs: number;
  readonly isLeading: () => boolean;
}

/** Fulfils the custom resources of a cluster, for as long as this peer leads. */
export class PinController implements Service {
  readonly name = "controller of pins";
  readonly #components: PinControllerComponents;
  readonly #options: PinControllerOptions;
  readonly #services: Service[] = [];
  readonly #timers: Timer[] = [];
  #close: () => void = () => undefined;
  #nodes: ClusterPins | undefined;
  #claims: PinClaims | undefined;
  #quotaWork: WorkQueue | undefined;

  constructor(components: PinControllerComponents, options: PinControllerOptions) {
    this.#components = components;
    this.#options = options;
  }

  async start(signal: AbortSignal): Promise<void> {
    const { clock, kubeconfig, logger, nodesOf } = this.#components;
    const { account, buildDateMs, cluster } = this.#options;
    const access = parseKubeAccess(await kubeconfig());
    const admin = new KubeClient(access);
    // All that it does with objects it does as an account that may do nothing else.
    const tokens = new ServiceAccountTokens({ kube: admin, clock }, account ?? ownAccount);
    let token = "";
    const { authority, server } = access;
    const kube = new KubeClient({ authority, server, token: () => token });
    this.#close = () => {
      admin.close();
      kube.close();
    };
    signal.addEventListener("abort", () => this.#close(), { once: true });
    // Where somebody has installed this peer, that has brought the definitions.
    if (account === undefined) await installDefinitions(admin, { buildDateMs });
    const renew = async () => {
      token = await tokens.get();
    };
    await renew();
    if (signal.aborted) return;
    this.#timers.push(
      repeat(clock, TOKEN_CHECK_MS, renew, (error) =>
        logger.info({ error }, "The token of the controller of pins cannot be renewed"),
      ),
    );
    const context = (key?: string) => clusterContext({ tokens, cluster: cluster.id }, key);
    const api = new ClaimsApi({ kube, clock });
    const quotas = new KubeWatch<Quota>(
      { ...this.#components, kube },
      {
        path: pathOf(gpioQuota.plural),
        onChange: ({ metadata: { namespace = "" } }) => claims.freed(namespace),
      },
    );
    const quotasIn = (namespace: string) =>
      quotas.items.filter(({ metadata }) => metadata.namespace === namespace);
    const nodes: ClusterPins = new ClusterPins({
      ...this.#components,
      kube,
      context,
      nodes: () => nodesOf(cluster),
      onChange: (node, name) => claims.nodeChanged(node, name),
    });
    const quotaWork = new WorkQueue({
      ...this.#components,
      work: async (namespace) => {
        const used = usageOf(claims.admittedIn(namespace));
        for (const quota of quotasIn(namespace)) {
          const status = quotaStatus(quota.spec, used);
          if (JSON.stringify(quota.status) === JSON.stringify(status)) continue;
          this.#demandTerm();
          await kube.merge(`${pathOf(gpioQuota.plural, namespace)}/${quota.metadata.name}/status`, {
            status,
          });
        }
        return false;
      },
    });
    const claims: PinClaims = new PinClaims({
      ...this.#components,
      api,
      nodes,
      context,
      quotas: (namespace) =>
        quotasIn(namespace).map(({ metadata: { name }, spec: { hard } }) => ({ name, hard })),
      demandTerm: () => this.#demandTerm(),
      onUsage: (namespace) => {
        if (quotasIn(namespace).length > 0) quotaWork.addLater(namespace, 500);
      },
    });
    const orphans = new OrphanedPins({
      ...this.#components,
      nodes: () => nodesOf(cluster),
      isWanted: (uid, kubeName) => claims.isAt(uid, kubeName),
      context,
      demandTerm: () => this.#demandTerm(),
    });
    this.#nodes = nodes;
    this.#claims = claims;
    this.#quotaWork = quotaWork;
    const listed = new Set<string>();
    const watches = claimKinds.map(
      ({ kind, plural }) =>
        new KubeWatch<ClaimObject>(
          { ...this.#components, kube },
          {
            path: pathOf(plural),
            onChange(object, isGone) {
              const claim = { kind, object, spec: object.spec } as Claim;
              if (isGone) claims.gone(claim);
              else claims.changed(claim);
            },
            onListed: () => listed.add(kind),
          },
        ),
    );
    // Limits first: what comes before them would not know them.
    this.#services.push(quotas, ...watches);
    for (const service of this.#services) await service.start(signal);
    this.#timers.push(
      repeat(
        clock,
        ORPHANS_MS,
        async () => {
          if (listed.size < claimKinds.length) return;
          nodes.keep((node) =>
            nodesOf(cluster).some((each) => each.node === node && claims.isUsed(each.kubeName)),
          );
          await orphans.release();
        },
        (error) => logger.info({ error }, "What Kubernetes holds no more cannot be released yet"),
      ),
    );
  }

  /** What is under way at the API ends here: the next leader finishes it. */
  async stop(): Promise<void> {
    for (const timer of this.#timers) timer.cancel();
    this.#close();
    this.#nodes?.stop();
    await this.#claims?.stop();
    await this.#quotaWork?.stop();
    await Promise.all(this.#services.map((service) => service.stop()));
  }

  /** A controller that was stopped in the middle of something ends it here. */
  #demandTerm(): void {
    if (!this.#options.isLeading()) throw new Error("Another peer controls pins for Kubernetes now");
  }
}

function pathOf(plural: string, namespace?: string): string {
  const scope = namespace === undefined ? "" : `namespaces/${namespace}/`;
  return `/apis/${GROUP}/${VERSION}/${scope}${plural}`;
}
