// Small parts that the pages of apps share.
import "./apps.css";
import type { DeploymentStatus, UnitView } from "@pi-controller/deployments/contract";
import type { MembershipState } from "@pi-controller/schema";
import { Icon, type IconName } from "../components/icon.tsx";
import { List } from "../components/panel.tsx";
import { useChanges } from "../session/session-context.ts";

type State = DeploymentStatus["state"] | UnitView["state"];

const looks: Readonly<Record<State, { readonly tone: MembershipState; readonly icon: IconName }>> = {
  Pending: { tone: "unknown", icon: "pause" },
  Applying: { tone: "unknown", icon: "play" },
  Progressing: { tone: "unknown", icon: "play" },
  Available: { tone: "alive", icon: "alive" },
  Degraded: { tone: "dead", icon: "suspect" },
  Removing: { tone: "left", icon: "remove" },
  Deleting: { tone: "left", icon: "remove" },
  Deleted: { tone: "left", icon: "left" },
  Unknown: { tone: "unknown", icon: "unknown" },
};

export function DeploymentBadge({ state }: { readonly state: State }) {
  const { icon, tone } = looks[state in looks ? state : "Unknown"];
  return (
    <span class={`badge badge-${tone}`}>
      <Icon name={icon} />
      {state.toLowerCase()}
    </span>
  );
}

/** Renders nothing without warnings. */
export function Warnings({ texts }: { readonly texts: readonly string[] }) {
  if (texts.length === 0) return null;
  return (
    <div class="warning">
      <List look="plain" items={texts} />
    </div>
  );
}

/** The `changes` argument for `usePolled`. Replica counts change without an event, so it also polls. */
export function useAppChanges(everyRefreshes = 1): string {
  return useChanges(({ type }) => type.startsWith("deployments."), everyRefreshes);
}
