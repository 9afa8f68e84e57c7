import { type MembershipState, membershipStateLabels, type NodeView } from "@pi-controller/schema";
import { useNodeStatus } from "../features/parts.tsx";
import { useSession } from "../session/session-context.ts";
import { Icon } from "./icon.tsx";

/** What each state means, shown on hover and on the node's page. */
export const stateMeanings: Readonly<Record<MembershipState, string>> = {
  alive: "responding",
  suspect: "missed a health check; other nodes are checking it",
  dead: "stopped responding",
  left: "stopped cleanly",
  unknown: "not seen yet, or Pi-Controller is not running there",
};

/** A node's membership state, or the status that a feature reports instead. Says "was" while the peer is offline. */
export function StateBadge({ node }: { readonly node: NodeView }) {
  const { lost } = useSession();
  const { state } = node.membership;
  const { label, look, description } = useNodeStatus(node) ?? {
    label:
      lost.value && state !== "unknown"
        ? `was ${membershipStateLabels[state]}`
        : membershipStateLabels[state],
    look: state,
    description: stateMeanings[state],
  };
  return (
    <span class={`badge badge-${look}`} title={description}>
      <Icon name={look} />
      {label}
    </span>
  );
}

/** Marks something that is not real hardware. */
export function SimulatedTag() {
  return <span class="tag">simulated</span>;
}

/** The state of a token or certificate. */
type CredentialState = "valid" | "used-up" | "expired" | "revoked";

const badges: Readonly<Record<CredentialState, string>> = {
  valid: "alive",
  "used-up": "left",
  expired: "left",
  revoked: "dead",
};

export function CredentialBadge({ state }: { readonly state: CredentialState }) {
  return <span class={`badge badge-${badges[state]}`}>{state === "used-up" ? "used up" : state}</span>;
}

export function Labels({ labels }: { readonly labels: NodeView["labels"] }) {
  const entries = Object.entries(labels).sort(([left], [right]) => (left < right ? -1 : 1));
  if (entries.length === 0) return null;
  return (
    <ul class="label-list" aria-label="Labels">
      {entries.map(([key, value]) => (
        <li key={key}>{value === "" ? key : `${key}=${value}`}</li>
      ))}
    </ul>
  );
}

/** A node's fingerprint, for people to compare. */
export function Fingerprint({ text }: { readonly text: string }) {
  return <code class="fingerprint">{text}</code>;
}
