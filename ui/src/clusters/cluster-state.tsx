import type { ClusterNodeView, ClusterView } from "@pi-controller/clusters/contract";
import type { ClusterPin } from "@pi-controller/kubernetes/contract";
import type { MembershipState } from "@pi-controller/schema";
import type { WorkloadHealth } from "@pi-controller/workloads/contract";
import { SimulatedTag } from "../components/badges.tsx";
import { Icon, type IconName } from "../components/icon.tsx";

type State = ClusterView["state"] | ClusterNodeView["state"] | ClusterPin["state"] | WorkloadHealth;

/** The colour and icon of each state. The colours are those of the membership states. */
const looks: Readonly<Record<State, { readonly tone: MembershipState; readonly icon: IconName }>> = {
  creating: { tone: "unknown", icon: "play" },
  joining: { tone: "unknown", icon: "play" },
  changing: { tone: "unknown", icon: "play" },
  progressing: { tone: "unknown", icon: "play" },
  healthy: { tone: "alive", icon: "alive" },
  completed: { tone: "left", icon: "alive" },
  stopped: { tone: "left", icon: "pause" },
  ready: { tone: "alive", icon: "alive" },
  degraded: { tone: "suspect", icon: "suspect" },
  cordoned: { tone: "suspect", icon: "pause" },
  pending: { tone: "suspect", icon: "pause" },
  "not-ready": { tone: "dead", icon: "dead" },
  unreachable: { tone: "dead", icon: "dead" },
  failed: { tone: "dead", icon: "dead" },
  deleting: { tone: "left", icon: "remove" },
  leaving: { tone: "left", icon: "left" },
  releasing: { tone: "left", icon: "left" },
  unknown: { tone: "unknown", icon: "unknown" },
};

/** The state of a cluster, or of one of its nodes, pins or workloads. @param text replaces the state's name */
export function ClusterBadge({ state, text }: { readonly state: State; readonly text?: string }) {
  const { tone, icon } = looks[state in looks ? state : "unknown"];
  return (
    <span class={`badge badge-${tone}`}>
      <Icon name={icon} />
      {text ?? state.replace("-", " ")}
    </span>
  );
}

/** A cluster's state, and whether any of its nodes is simulated. */
export function ClusterState({ cluster }: { readonly cluster: ClusterView }) {
  return (
    <>
      <ClusterBadge state={cluster.state} />{" "}
      {cluster.nodes.some(({ simulated }) => simulated) && <SimulatedTag />}
    </>
  );
}
