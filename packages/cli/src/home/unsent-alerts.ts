import type { RuleSpec } from "@pi-controller/rules/contract";
import { MeshError } from "@pi-controller/schema";

interface AlertChannel {
  readonly paused: boolean;
  readonly topics: readonly string[];
}

export type ListAlertChannels = () => Promise<{ readonly items: readonly AlertChannel[] }>;

/** Names the rules whose alerts would reach nobody. */
export async function unsentAlertsText(
  list: ListAlertChannels | undefined,
  rules: readonly Pick<RuleSpec, "actions" | "alert" | "name">[],
): Promise<string> {
  const names = rules
    .filter(({ actions = [], alert }) => alert !== undefined || actions.some(({ type }) => type === "alert"))
    .map(({ name }) => name);
  if (list === undefined || names.length === 0) return "";
  try {
    const { items } = await list();
    if (items.some(({ paused, topics }) => !paused && topics.includes("rules"))) return "";
    return `No channel sends the alerts of ${names.join(", ")} yet. See: pictl alerts channels create --help\n`;
  } catch (error) {
    // Saving a rule does not need the right to list channels.
    if (!(error instanceof MeshError)) throw error;
    return "";
  }
}
