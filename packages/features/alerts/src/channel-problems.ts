import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import type { NodeId } from "@pi-controller/schema";

/** A channel as one node sees it, without asking the others. */
export interface ChannelHealth {
  readonly name: string;
  readonly displayName: string | undefined;
  readonly paused: boolean;
  /** Why it delivers nothing, if this node knows. */
  readonly problem: string | null;
  /** The nodes that have its secret, if all of them are down. */
  readonly downHolders: readonly NodeId[];
}

/** The channels that are failing, or the advice that none is active. */
export function channelProblems(channels: readonly ChannelHealth[]): Problem[] {
  const active = channels.filter(({ paused }) => !paused);
  if (active.length === 0) return [noAlerts(channels.length > 0)];
  return active.filter(({ problem }) => problem !== null).map(failingChannel);
}

function failingChannel({ displayName, downHolders, name, problem }: ChannelHealth): Problem {
  return {
    key: `channel ${name}`,
    severity: "warning",
    title: `The alert channel ${displayName ?? name} is failing`,
    text: problem?.replace(/\.?$/, "."),
    remedy: "Check its destination, and then test it.",
    page: "alerts",
    right: { verb: "list", resource: "alerts" },
    causes: downHolders.map(nodeProblemKey),
  };
}

function noAlerts(hasChannels: boolean): Problem {
  return {
    key: "alerts",
    severity: "info",
    title: hasChannels ? "All alerts are paused" : "Alerts are not set up",
    text: "Nobody is told when a node goes down or a sensor fails.",
    remedy: hasChannels ? "Resume a channel." : "Add an alert channel.",
    page: "alerts",
    manual: "recipes/node-alert",
    right: { verb: "create", resource: "alerts" },
    isMeshWide: true,
  };
}
