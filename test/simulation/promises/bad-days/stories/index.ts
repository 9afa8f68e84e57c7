import type { FeatureName, Story } from "../story.ts";
import { deviceStories } from "./devices.ts";
import { historyStories } from "./history.ts";
import { ruleStories } from "./rules.ts";
import { serviceStories } from "./services.ts";
import { settingStories } from "./settings.ts";

export const stories: readonly Story[] = [
  ...deviceStories,
  ...historyStories,
  ...ruleStories,
  ...serviceStories,
  ...settingStories,
];

/** The features that have no story, and why. */
export const exceptions: Partial<Record<FeatureName, string>> = {
  apps: "Every change needs Docker, which cannot follow a virtual clock",
  firewall: "A change is confirmed over new connections to each node's real ports",
  identity: "It needs two machines with one identity, and the simulated network has one for each",
  kinds: "It only opens resource stores, which the other stories use",
  kubernetes: "It has no change of its own, and needs a Kubernetes API server",
  meshAddress: "The address must be in the subnet of a real network interface",
  problems: "Every trouble checks the list",
  provisioning: "Every change needs another machine with an SSH server",
  workloads: "Every change needs a Kubernetes API server",
};
