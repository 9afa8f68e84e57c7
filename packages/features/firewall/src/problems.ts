import type { KnownNodes } from "@pi-controller/feature";
import type { Finding } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";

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
