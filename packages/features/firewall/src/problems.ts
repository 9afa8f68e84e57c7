import type { FeatureContext, KnownNodes } from "@pi-controller/feature";
import type { Finding, Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import { firewallsCollection } from "./local-firewall.ts";

/** @param failure see `RulesUpdater.failure` */
export function firewallFinding(nodes: KnownNodes, failure: string | null | undefined): Finding {
  const key = "firewall";
  const subject = `The firewall of ${nodes.nameOf(nodes.self)}`;
  if (failure === undefined) return { undecided: key };
  if (failure === null) return { key, recovery: `${subject} no longer fails to apply its rules` };
  return {
    key,
    severity: "warning",
    title: `${subject} cannot apply its rules`,
    text: `${asSentence(failure)} The wrong ports may be open or closed.`,
    remedy: "The node keeps trying. Check that nftables is installed there, and that its root helper runs.",
    page: `nodes/${nodes.self}`,
    manual: "guides/firewall",
    right: { verb: "list", resource: "firewall" },
    causes: ["storage"],
    alert: { topic: "nodes" },
  };
}

/** @param failure see `ClusterFilterUpdater.failure` */
export function clusterFilterFinding(nodes: KnownNodes, failure: string | null | undefined): Finding {
  const key = "firewall cluster";
  const name = nodes.nameOf(nodes.self);
  if (failure === undefined) return { undecided: key };
  if (failure === null) return { key, recovery: `${name} filters its cluster's ports again` };
  return {
    key,
    severity: "critical",
    title: `${name} cannot filter its cluster's ports`,
    text: `${asSentence(failure)} Other machines may be able to reach pods, new nodes may not, and offered Services may be closed.`,
    remedy: "The node keeps trying. Check that nftables is installed there, and that its root helper runs.",
    page: `nodes/${nodes.self}`,
    manual: "guides/firewall#what-is-open",
    right: { verb: "list", resource: "firewall" },
    alert: { topic: "nodes" },
  };
}

/** Lists this node's firewall if it still has the rules of an earlier release. */
export function dockerProblems({ documents, nodes }: Pick<FeatureContext, "documents" | "nodes">): Problem[] {
  if (documents.own.collection(firewallsCollection).get(nodes.self)?.leavesDockerOpen !== true) return [];
  return [
    {
      key: "firewall docker",
      severity: "warning",
      title: `The firewall of ${nodes.nameOf(nodes.self)} leaves Docker's ports open`,
      text: "Its rules were confirmed with an earlier release. An upgrade does not close these ports, because you may reach the node through a container.",
      remedy:
        "On the node's page, choose Change under Firewall, add the ports of your own containers, and turn it on again.",
      page: `nodes/${nodes.self}`,
      manual: "guides/firewall#turn-it-on",
      right: { verb: "list", resource: "firewall" },
    },
  ];
}
