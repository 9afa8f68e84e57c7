import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { Problem } from "@pi-controller/feature/problems";
import type { Build } from "@pi-controller/kube";
import type { FailureReport } from "@pi-controller/kube/failures";
import { implement, type Requester } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import { GUEST_CLUSTER } from "./contract/holder.ts";
import { electedController } from "./controller/elected-controller.ts";
import { FormerClusterPinReleaser } from "./controller/former-cluster-pin-releaser.ts";
import { PinDriver, type PinDriverComponents } from "./driver/pin-driver.ts";
import type { NodeHostPort } from "./driver/ports.ts";
import { ClusterEvidence } from "./evidence/cluster-evidence.ts";
import { GuestNode, ownPod } from "./guest/guest-node.ts";
import type { OverviewComponents } from "./overview/overview.ts";
import { overviewProcedures } from "./overview/procedures.ts";
import type { MeshPinsPort, OwnKubeNode } from "./ports.ts";
import { failingPinObjectsCollection, guestControllerProblem, pinObjectProblems } from "./problems.ts";
import type { KnownCluster } from "./wiring/handover.ts";
import { handOverWiring, inspectWiring } from "./wiring/procedures.ts";

/** This feature's dependencies on clusters, pins and the HTTP edge. */
export interface KubernetesPorts extends Pick<PinDriverComponents, "openSocket"> {
  readonly clusters: Pick<OverviewComponents, "askServer" | "nodesOf" | "ownNode"> & {
    readonly access: { names(): readonly string[] };
    readonly find: (id: string) => KnownCluster | undefined;
    /** Marks this node's cluster as degraded; undefined clears that. */
    readonly reportProblem: (problem: string | undefined) => void;
  };
  /** K3s on this machine, or the cluster in which this peer is a pod. */
  readonly k3s: Omit<NodeHostPort, "places"> & Pick<OverviewComponents, "kubeconfig">;
  readonly meshPins: MeshPinsPort;
  readonly ownPins: PinDriverComponents["pins"];
}

export interface KubernetesOptions {
  readonly build: Build;
  /** The environment of this process. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The paths at which the kubelet finds this peer. */
  readonly places: NodeHostPort["places"];
}

export interface KubernetesFeature extends Feature {
  /** Verifies a cluster's controller that calls from another node. @returns undefined for evidence of another kind */
  readonly verify: (evidence: string) => Promise<Requester> | undefined;
}

/** Offers pins to cluster workloads: as custom resources, and as devices that pods claim. */
export function kubernetesFeature(
  context: FeatureContext,
  { clusters, k3s, meshPins, openSocket, ownPins }: KubernetesPorts,
  { places, ...given }: KubernetesOptions,
): KubernetesFeature {
  const { nodes } = context;
  const options = { ...given, self: nodes.self };
  const machine = {
    ...context,
    members: () => nodes.all(),
    isAlive: (node: NodeId) => nodes.isAlive(node),
    isRevoked(node: NodeId) {
      const revocation = context.trust.view.revocations.get(node);
      return revocation !== undefined && revocation.by !== node && revocation.retired === undefined;
    },
    kubeconfig: () => k3s.kubeconfig(),
    nodeKubeconfig: () => k3s.nodeKubeconfig(),
  };
  const pod = ownPod(options.env);
  const guest = new GuestNode(machine, { ...options, pod });
  const components = {
    ...machine,
    pins: meshPins,
    askServer: clusters.askServer,
    // A peer in a pod cannot create clusters of its own.
    ownNode: pod === undefined ? clusters.ownNode : guest,
    nodesOf:
      pod === undefined ? clusters.nodesOf : (cluster: OwnKubeNode["cluster"]) => guest.nodesOf(cluster),
  };
  const nodeHost: NodeHostPort = {
    nodeKubeconfig: machine.nodeKubeconfig,
    offerDevices: (names) => k3s.offerDevices(names),
    places,
  };
  const evidence = new ClusterEvidence(components, options);
  let controllerProblem: string | undefined;
  const onProblem = (problem: string | undefined) => {
    controllerProblem = problem;
    clusters.reportProblem(problem);
  };
  const problemsIn = (report: FailureReport): Problem[] => {
    const { cluster } = report;
    if (clusters.nodesOf(cluster).length > 0) return pinObjectProblems(report, `clusters/${cluster.id}`);
    // The report of a deleted cluster stays behind.
    return guest.nodesOf(cluster).length > 0 ? pinObjectProblems(report, "nodes") : [];
  };
  const allClusters = (): KnownCluster[] => [
    ...clusters.access.names().flatMap((id) => clusters.find(id) ?? []),
    ...guest.clusters().map((members) => ({ id: GUEST_CLUSTER, nodes: members })),
  ];
  const succession = () => import("./wiring/succession.ts");
  const reports = () => context.documents.mesh.collection(failingPinObjectsCollection);
  return {
    problems: {
      current: () => [
        ...reports().all().flatMap(problemsIn),
        ...(pod && controllerProblem ? [guestControllerProblem(controllerProblem)] : []),
      ],
    },
    procedures: [
      ...overviewProcedures(components),
      implement(inspectWiring, async (input) => (await succession()).inspect(components, input)),
      implement(handOverWiring, async (input) => (await succession()).handOver(components, input)),
    ],
    async handovers() {
      const { wiringHandover } = await import("./wiring/handover.ts");
      const nameOf = (node: NodeId) => nodes.nameOf(node);
      return [wiringHandover({ ...components, clusters: allClusters, nameOf })];
    },
    services: [
      guest,
      new FormerClusterPinReleaser(components, options),
      electedController({ ...components, onProblem, reports }, options),
      new PinDriver({ ...components, host: nodeHost, openSocket, pins: ownPins }),
    ],
    verify: (text) => evidence.verify(text),
    healthChecks: () =>
      controllerProblem === undefined
        ? []
        : [{ name: "pins-controller", ok: false, detail: controllerProblem }],
  };
}
