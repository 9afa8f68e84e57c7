import type { Feature, FeatureContext, OpenTunnel } from "@pi-controller/feature";
import type { DoctorFinding } from "@pi-controller/feature/doctor";
import type { Problem } from "@pi-controller/feature/problems";
import type { ClusterAccess } from "@pi-controller/kube";
import {
  abortable,
  backgroundService,
  type Service,
  type Timer,
  type Unsubscribe,
} from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { askServer } from "./ask-server.ts";
import { clustersBackupPart, isBackupServer } from "./backup-part.ts";
import { ClusterDirectory, type ClusterMachine } from "./cluster-directory.ts";
import { ServerAccess } from "./kube/server-access.ts";
import { ClusterMaintenance } from "./maintenance.ts";
import { collectClusterMetrics } from "./metrics.ts";
import { ownKubeNode } from "./own-kube-node.ts";
import type { ClustersComponents, ClustersOptions, ClustersPorts } from "./ports.ts";
import { clusterProcedures } from "./procedures.ts";
import {
  adoptedClustersCollection,
  type ClusterKey,
  type ClusterRecord,
  clustersCollection,
  disabledIn,
  type KubeNodeRecord,
  OTHER_FEATURES,
  observeClusters,
} from "./records.ts";
import type { FollowingComponents } from "./recovery/follow-addresses.ts";
import { claimedServers, createRemovalNotices } from "./removal-notices.ts";
import { k3sActions } from "./root/index.ts";
import { runningOperation } from "./running-operation.ts";
import type { MembershipComponents } from "./status/membership-events.ts";
import { nodeHealth, publishFirstHealth } from "./status/node-health.ts";
import { recheckDrift } from "./status/recheck-drift.ts";
import { answerQuestions } from "./steps/answer-questions.ts";
import { clusterSteps } from "./steps/index.ts";
import { ingressPortsOf } from "./survey/ingress-ports.ts";
import { templatesFeature } from "./templates/feature.ts";
import type { TemplateRecordsComponents } from "./templates/template-records.ts";
import { clusterDeparture, startUpkeep } from "./upkeep/index.ts";

export interface Clusters
  extends Required<
    Pick<
      Feature,
      | "procedures"
      | "actions"
      | "services"
      | "storageServices"
      | "signedRecords"
      | "conflicts"
      | "deletions"
      | "backupParts"
      | "handovers"
      | "problems"
      | "metrics"
    >
  > {
  /** This node's membership in its cluster. */
  readonly ownNode: {
    /** @returns undefined if the node is in no cluster, or has never been ready */
    get(): Pick<KubeNodeRecord, "cluster" | "kubeName" | "role"> | undefined;
    /** Calls back when that may have changed. */
    observe(listener: () => void): Unsubscribe;
  };
  /** Shows a problem of another feature as drift of this node, so that its cluster is `degraded`; undefined clears it. */
  reportProblem(problem: string | undefined): void;
  /** The doctor's check of this node. Undefined outside a cluster. */
  readonly diagnose: () => Promise<DoctorFinding | undefined>;
  /** The cluster that this node is in or is joining, with all its nodes. */
  place():
    | {
        readonly cluster: ClusterRecord;
        readonly nodes: readonly ClusterMachine[];
        /** The port of this node's API server, if it is not K3s' default. */
        readonly apiPort?: number | undefined;
      }
    | undefined;
  /** The ports and networks that this node's cluster uses, also while it is joining. No socket or route may reveal them. */
  readonly reserved: () => { readonly tcpPorts: readonly number[]; readonly networks: readonly string[] };
  /** The nodes that have been ready at least once, including offline ones. */
  nodesOf(cluster: ClusterKey): readonly Pick<KubeNodeRecord, "node" | "kubeName">[];
  /** The live servers whose API responded at their last check, by name. */
  workingServers(cluster: ClusterKey): readonly NodeId[];
  /** A cluster with the nodes that `nodesOf` returns; undefined if there is no such cluster. */
  readonly find: (id: string) =>
    | (ClusterKey & {
        readonly nodes: readonly Pick<KubeNodeRecord, "node" | "kubeName" | "role" | "dataDisk">[];
      })
    | undefined;
  /** Calls back when a cluster has been created, changed or deleted. */
  readonly observe: (listener: () => void) => Unsubscribe;
  /** Every node that claims to be a server of a cluster, unless a user has removed it. No other member can hide one. */
  readonly claimedServers: (cluster: ClusterKey) => Promise<readonly NodeId[]>;
  /** Runs `ask` against any live server of a cluster. @throws MeshError NOT_FOUND; UNAVAILABLE; whatever `ask` throws */
  askServer<T>(id: string, ask: (node: NodeId) => Promise<T>): Promise<T>;
  readonly access: ClusterAccess;
  /** Connects `kubectl` to a server that answers. */
  readonly openTunnel: OpenTunnel;
  readonly maintenance: ClusterMaintenance;
  /** The cluster that this node has to back up. One server does that for each cluster; all other nodes get undefined. */
  readonly clusterToBackUp: () =>
    | (ClusterKey & { readonly version: string; readonly record: ClusterRecord })
    | undefined;
}

/** Creates and manages K3s clusters on the mesh's nodes. */
export function clustersFeature(
  context: Omit<ClustersComponents, keyof ClustersPorts | "host"> &
    Omit<TemplateRecordsComponents, "directory"> &
    Pick<FeatureContext, "host" | "rootClient">,
  ports: ClustersPorts,
  options: ClustersOptions,
): Clusters {
  const peer = { ...context, host: { ...context.host, ...context.rootClient(k3sActions) } };
  const { self } = peer.nodes;
  const directory = new ClusterDirectory(peer);
  const access = new ServerAccess({ ...peer, directory });
  const own = ownKubeNode(peer);
  const notices = createRemovalNotices(peer);
  const templates = templatesFeature({ ...peer, directory });
  const parts = { ...peer, ...ports, directory, notices, own, templates: templates.store };
  const health = nodeHealth(parts);
  const { publishHealth, reportDrift } = health;
  const components = { ...parts, publishHealth, reportDrift };
  const isBusy = (cluster: string): boolean => runningOperation(peer.operations, cluster) !== undefined;
  const nodesOf = (cluster: ClusterKey): KubeNodeRecord[] =>
    directory
      .nodesOf(cluster)
      .map(({ record }) => record)
      .filter(({ state }) => state === "member");
  return {
    procedures: [...clusterProcedures({ ...components, access }, options), ...templates.procedures],
    actions: clusterSteps(components),
    signedRecords: [notices, ...templates.signedRecords],
    conflicts: templates.conflicts,
    deletions: templates.deletions,
    storageServices: templates.storageServices,
    services: [
      access,
      notices,
      clusterDeparture(components),
      membershipEvents(parts),
      addressFollowing(components),
      ...templates.services,
      backgroundService("clusters", (subscriptions) =>
        subscriptions.add(
          ...answerQuestions(components),
          publishFirstHealth(components),
          recheckDrift(components),
          ...startUpkeep(components, isBusy),
        ),
      ),
    ],
    backupParts: [clustersBackupPart(peer.documents.mesh), ...templates.backupParts],
    handovers: async () => [(await import("./recovery/handover.ts")).clusterHandover(parts)],
    clusterToBackUp() {
      // A backup includes the token, which must be the one that opens it.
      if (own.get()?.isRotatingTokens === true) return undefined;
      const record = directory.clusterOf(self);
      // A running operation may have stopped K3s.
      if (record === undefined || isBusy(record.id) || !isBackupServer(directory, record, self))
        return undefined;
      return { id: record.id, uid: record.uid, version: record.version, record };
    },
    ownNode: {
      get() {
        const record = own.get();
        return record?.state === "member" ? record : undefined;
      },
      observe: (listener) => own.observe(listener),
    },
    reportProblem: (problem) => reportDrift(OTHER_FEATURES, problem === undefined ? [] : [problem]),
    problems: {
      current: health.findings,
      onRequest: async () => [...(await problemsInRecords(parts)), ...(await templates.findProblems())],
    },
    metrics: (scrape) => collectClusterMetrics(parts, scrape),
    diagnose: async () => own.get() && (await import("./status/doctor-check.ts")).checkForDoctor(components),
    place() {
      const cluster = directory.clusterOf(self);
      if (cluster === undefined) return undefined;
      return { cluster, nodes: directory.machinesOf(cluster), apiPort: own.get()?.adopted?.apiPort };
    },
    reserved() {
      const cluster = directory.clusterOf(self);
      if (cluster === undefined) return { tcpPorts: [], networks: [] };
      const { podCidr, serviceCidr } = cluster.network;
      return { tcpPorts: ingressPortsOf(disabledIn(cluster)), networks: [podCidr, serviceCidr] };
    },
    nodesOf,
    workingServers: (cluster) => directory.workingServersOf(cluster),
    find(id) {
      const record = directory.find(id);
      return record && { id, uid: record.uid, nodes: nodesOf(record) };
    },
    observe: (listener) => observeClusters(peer.documents.mesh, listener),
    claimedServers: (cluster) => claimedServers({ ...peer, notices }, cluster),
    askServer: (id, ask) => askServer(directory, id, ask),
    access,
    openTunnel: async (request) => (await import("./access/api-tunnel.ts")).openApiTunnel(parts, request),
    maintenance: new ClusterMaintenance({ ...peer, directory }),
  };
}

interface ProblemComponents extends Pick<FeatureContext, "operations"> {
  readonly directory: ClusterDirectory;
}

async function problemsInRecords({ directory, operations }: ProblemComponents): Promise<Problem[]> {
  const settled = directory.all().filter(({ id }) => runningOperation(operations, id) === undefined);
  if (settled.length === 0) return [];
  const { clusterProblems } = await import("./status/cluster-problems.ts");
  return settled.flatMap((record) => clusterProblems({ record, nodes: directory.nodesOf(record) }));
}

/** Keeps K3s' addresses current. Loads nothing, and has no timer, while this node is in no cluster. */
function addressFollowing(components: FollowingComponents): Service {
  const { logger, own } = components;
  return backgroundService("cluster addresses", (subscriptions) => {
    let following: Promise<Timer | undefined> | undefined;
    const stop = () => {
      void following?.then((timer) => timer?.cancel());
      following = undefined;
    };
    const update = () => {
      // An adopted cluster's addresses are its owner's business.
      if (own.get()?.state !== "member" || own.get()?.adopted !== undefined) return stop();
      following ??= import("./recovery/follow-addresses.ts").then(
        ({ followAddresses }) => followAddresses(components),
        (error: unknown) => {
          logger.error({ error }, "Could not watch this node's addresses");
          return undefined;
        },
      );
    };
    subscriptions.add(own.observe(update), stop);
    update();
  });
}

/** Reports nodes that join or leave a cluster. Loads nothing until the mesh has a cluster. */
function membershipEvents(
  components: MembershipComponents & Pick<ClustersComponents, "caughtUp" | "logger">,
): Service {
  const { caughtUp, documents, logger } = components;
  return backgroundService("cluster membership events", (subscriptions) => {
    const stopping = new AbortController();
    subscriptions.add(() => stopping.abort());
    const run = async () => {
      // What arrives while a new node catches up is no news.
      await caughtUp;
      const hadClusters = [clustersCollection, adoptedClustersCollection].some(
        (clusters) => documents.mesh.collection(clusters).all().length > 0,
      );
      if (!hadClusters) {
        const created = Promise.withResolvers<void>();
        const unsubscribe = observeClusters(documents.mesh, () => created.resolve());
        await abortable(created.promise, stopping.signal).finally(unsubscribe);
      }
      const { reportMembership } = await import("./status/membership-events.ts");
      if (!stopping.signal.aborted) subscriptions.add(reportMembership(components, { hadClusters }));
    };
    run().catch((error: unknown) => {
      if (!stopping.signal.aborted) logger.error({ error }, "Could not watch the members of clusters");
    });
  });
}
