import type { HostFacts } from "@pi-controller/hosts";
import { asStepFailure, type StepContext, StepFailure } from "@pi-controller/operations";
import { type ErrorCode, MeshError, type NodeId } from "@pi-controller/schema";
import { identityOf, serverProblem } from "../kube/kube-nodes.ts";
import { updateLabels } from "../kube/update-labels.ts";
import type { OwnKubeNode } from "../own-kube-node.ts";
import type { ClustersComponents } from "../ports.ts";
import {
  type ClusterKey,
  type ClusterRecord,
  findCluster,
  type KubeNodeRecord,
  type TemplateReference,
} from "../records.ts";
import { nodeAddress } from "../survey/node-address.ts";
import { nodeLabels } from "../survey/node-labels.ts";
import type { TemplateStore } from "../templates/template-store.ts";
import { CrashLoopDetector } from "./crash-loop.ts";
import { logQuoter, quoteLog } from "./k3s-log.ts";
import { ask, askFirst, questions } from "./questions.ts";
import { waitUntil, withKubeRetries } from "./waiting.ts";

export interface NodeComponents extends ClustersComponents {
  readonly own: OwnKubeNode;
  /** Loads the templates on first use. */
  readonly templates: () => Promise<TemplateStore>;
  /** Publishes this node's health. Never rejects. */
  readonly publishHealth: () => Promise<void>;
  /** Replaces the drift that `source` has found on this node. Each text says what is wrong and what to do. */
  readonly reportDrift: (source: string, problems: readonly string[]) => void;
}

export interface StepComponents extends NodeComponents {
  readonly k3s: LocalK3s;
}

/** Loading images from a slow card takes minutes. */
const READY_WITHIN_MS = 15 * 60_000;
/** Long polling: waiting at the server is cheaper than repeated requests. */
const SERVER_WAITS_MS = 5_000;
/** How long to wait for all other servers to be healthy before this one goes down. */
const GATE_WITHIN_MS = 5 * 60_000;

interface Configuring {
  readonly settings: Pick<ClusterRecord, "network" | "disable">;
  /** Null for the first server. */
  readonly joining: { readonly url: string; readonly token: string } | null;
  /** The token with which the first server decrypts existing data. */
  readonly token?: string;
  /** Whether the token is known to be right, even during a rotation. */
  readonly isTokenCurrent?: boolean;
  /** Whether the server uses etcd from the start. */
  readonly clusterInit: boolean;
}

/** Configures, starts and checks K3s on this machine. Whatever is already in place is kept. */
export class LocalK3s {
  readonly #components: NodeComponents;

  constructor(components: NodeComponents) {
    this.#components = components;
  }

  /** @throws StepFailure when the node was not prepared for this cluster, or has left it since */
  recordOf(cluster: ClusterKey): KubeNodeRecord {
    const record = this.#components.own.get(cluster);
    if (record !== undefined) return record;
    throw new StepFailure(`This node is no longer part of cluster ${cluster.id}`);
  }

  /** Whether K3s was started with this version, even if it has failed since. */
  async isStarted(version: string): Promise<boolean> {
    const state = await this.#components.host.k3s();
    return state.version === version && (state.state === "running" || state.state === "starting");
  }

  /** Whether this node has fully joined with this version. */
  async isMember(cluster: ClusterKey, version: string): Promise<boolean> {
    return this.#components.own.get(cluster)?.state === "member" && (await this.isStarted(version));
  }

  async install(version: string, context: StepContext): Promise<void> {
    const { host, releases } = this.#components;
    const { architecture } = await host.facts();
    const files = await releases
      .provide(version, architecture, { signal: context.signal })
      .catch(explainFiles);
    context.report(`Installing K3s ${version}`);
    await host.installK3s(files).catch(explainFiles);
  }

  /** Writes the K3s configuration, and publishes the parts that other nodes need. */
  async configure(cluster: ClusterKey, configuring: Configuring): Promise<void> {
    const { boardOf, host, nodes, own } = this.#components;
    const { clusterInit, isTokenCurrent = false, joining, settings, token } = configuring;
    const { network, disable } = settings;
    const record = this.recordOf(cluster);
    const facts = await host.facts();
    const address = nodeAddress(facts, record)?.address;
    if (address === undefined) {
      throw new StepFailure("This node has no IPv4 address that other nodes can reach", {
        advice: "Assign it an address in your router, or configure a static one.",
      });
    }
    const tlsNames = record.role === "server" ? this.tlsNames(facts) : [];
    await host.configureK3s({
      role: record.role,
      nodeName: record.kubeName,
      nodeIp: address,
      ...(record.interface !== undefined && { flannelInterface: record.interface }),
      nodeLabels: nodeLabels(nodes.self, boardOf(nodes.self)),
      joinUrl: joining?.url ?? null,
      token: joining?.token ?? token ?? null,
      // During a rotation, K3s' token file may be outdated, while the upkeep corrects the configuration.
      ...(record.isRotatingTokens === true && !isTokenCurrent && { keepToken: true }),
      clusterInit,
      tlsNames,
      clusterCidr: network.podCidr,
      serviceCidr: network.serviceCidr,
      flannelBackend: network.flannelBackend,
      disable: [...disable],
    });
    await own.put({ ...record, address, tlsNames });
  }

  /**
   * Writes a template's files, which `configure` leaves alone. Its settings take effect at K3s' next start.
   *
   * @param reference from a signed plan; undefined removes the files
   * @throws StepFailure if this node cannot get a verified copy of the template
   */
  async applyTemplate(
    cluster: ClusterKey,
    reference: TemplateReference | undefined,
    context: StepContext,
  ): Promise<void> {
    const { template: _, ...record } = this.recordOf(cluster);
    const { awaitTemplate, writeTemplateFiles } = await import("../templates/node-files.ts");
    const template = await awaitTemplate(this.#components, reference, context);
    // Recorded first, so that an interrupted write is undone too.
    await this.#components.own.put({
      ...record,
      ...(reference && { template: reference }),
      templateWrittenBy: context.operation,
    });
    await writeTemplateFiles(this.#components, template, record.role);
  }

  /** Waits until the other servers are healthy. Taking down two of three at once would stop the cluster. */
  async untilServersReady(
    cluster: ClusterKey,
    servers: readonly NodeId[],
    advice: string,
    context: StepContext,
  ): Promise<void> {
    if (servers.length === 0) return;
    context.report("Waiting for the other servers to be ready");
    await waitUntil(context, GATE_WITHIN_MS, advice, async () => {
      for (const node of servers) {
        const problem = await ask(context, node, questions.serverHealth, { cluster }).then(
          (health) => health.problem,
          () => "it is not responding",
        );
        if (problem !== null)
          return `The server ${this.#components.nodes.nameOf(node)} has a problem: ${problem}`;
      }
      return undefined;
    });
  }

  /** Every name and address at which users may reach the API, since its certificate must list them. */
  tlsNames({ addresses, hostname }: HostFacts): string[] {
    const names = [
      ...this.#components.hostNames(),
      hostname,
      `${hostname}.local`,
      // A link-local address has a zone, which a certificate cannot express.
      ...addresses.map(({ address }) => address).filter((address) => !address.startsWith("fe80:")),
    ];
    return [...new Set(names.filter((name) => name !== ""))].slice(0, 64);
  }

  /**
   * Waits until Kubernetes reports this node as ready.
   *
   * @param findMissing queries the cluster, and returns what is still missing
   * @throws StepFailure with the end of K3s' log if it keeps failing
   */
  async untilReady(context: StepContext, findMissing: () => Promise<string | undefined>): Promise<void> {
    const { clock, host, publishHealth } = this.#components;
    const crashes = new CrashLoopDetector();
    const withLog = logQuoter({ clock, host });
    context.report("Waiting until Kubernetes is ready on this node");
    const advice = "Check its log with journalctl -u k3s -u k3s-agent on this node.";
    await waitUntil(context, READY_WITHIN_MS, advice, async () => {
      const k3s = await host.k3s();
      if (crashes.observe(k3s, clock.monotonic()) === "broken") {
        throw new StepFailure(`K3s failed to start: ${k3s.reason ?? "reason unknown"}`);
      }
      if (k3s.state === "running") {
        const missing = await findMissing();
        return missing === undefined ? undefined : withLog(missing);
      }
      return k3s.reason === null
        ? "K3s has not started"
        : `K3s has not started (${quoteLog(k3s.reason.split("\n"))})`;
    });
    // Clear any startup problem now, since the next periodic check may be two minutes away.
    await publishHealth();
  }

  /** Asks this machine's API server about its own node. @param version the version that it should run */
  async checkOwnServer({ cluster, kubeName }: KubeNodeRecord, version: string): Promise<string | undefined> {
    const { documents, host } = this.#components;
    const settings = findCluster(documents.mesh, cluster);
    if (settings === undefined) return `Cluster ${cluster.id} is not known on this node yet`;
    return serverProblem(host, { kubeName, network: settings.network, version });
  }

  /** Why this node is not yet ready with a version. A server checks for itself; an agent asks one of `servers`. */
  async checkNode(
    record: KubeNodeRecord,
    version: string,
    servers: readonly NodeId[],
    context: StepContext,
  ): Promise<string | undefined> {
    if (record.role === "server") return this.checkOwnServer(record, version);
    const asked = { cluster: record.cluster, kubeName: record.kubeName, waitMs: SERVER_WAITS_MS };
    const state = await askFirst(context, servers, questions.nodeState, asked);
    if (state === undefined) return "No server has reported whether this node is ready";
    if (state === null) return "This node has not registered with Kubernetes yet";
    if (!state.isReady) return "Kubernetes does not report this node as ready";
    return state.version === version
      ? undefined
      : "Kubernetes still reports a different version for this node";
  }

  /** Marks this node as a member, which other nodes may then rely on. */
  async becomeMember(cluster: ClusterKey, context: StepContext): Promise<void> {
    const record = this.recordOf(cluster);
    const dataIdentity =
      record.role === "server" ? await withKubeRetries(this.#components.host, context, identityOf) : null;
    await updateLabels(this.#components, record).catch((error: unknown) => {
      context.logger.debug({ error }, "Failed to label this node, which its upkeep will do");
    });
    await this.#components.own.put({ ...record, state: "member", dataIdentity });
  }
}

const ADVICE: Partial<Record<ErrorCode, string>> = {
  RESOURCE_EXHAUSTED: "Free some space on this node, or use a larger disk; then try again.",
  INVALID_ARGUMENT:
    "The file was corrupted in transit or on this node's disk. Try again, and check the disk if it fails again.",
  DATA_LOSS: "Upload the files of this version again, then retry.",
  NOT_FOUND: "Make sure that a node with the files of this version is up, or upload them again.",
  UNAVAILABLE: "Make sure that the nodes with the files of this version are up, then try again.",
};

/** Explains a failure to fetch or write the K3s files. @throws StepFailure with advice; other errors unchanged */
export function explainFiles(error: unknown): never {
  const advice = error instanceof MeshError ? ADVICE[error.code] : undefined;
  throw advice === undefined ? error : asStepFailure(error, advice);
}
