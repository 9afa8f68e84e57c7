import { membershipStateLabels, type NodeView } from "@pi-controller/schema";
import { useEffect, useRef, useState } from "preact/hooks";
import { Labels, SimulatedTag, StateBadge, stateMeanings } from "../components/badges.tsx";
import { Button } from "../components/button.tsx";
import { NoDataYet } from "../components/loaded-content.tsx";
import { PageHelp } from "../components/page-help.tsx";
import { BackLink } from "../components/pages.tsx";
import { Ago } from "../components/time.tsx";
import { useMay, useMayWithAuthority } from "../context.ts";
import { Parts } from "../features/parts.tsx";
import { formatDuration } from "../format/time.ts";
import { nodePath } from "../nodes/paths.ts";
import { useControls } from "../resources/use-controls.tsx";
import { navigate } from "../route/location.ts";
import { useAge, useSession } from "../session/session-context.ts";
import { nodeResource } from "./node-resource.tsx";
import { RemoveDialog, RevokeDialog } from "./removal-dialogs.tsx";

/** Everything about one node. */
export function NodePage({ id }: { readonly id: string }) {
  const { nodes } = useSession();
  const known = nodes.value;
  const node = known?.value.find((candidate) => candidate.id === id);
  const successor = useSuccessor(id, node, known?.value);
  useEffect(() => {
    if (successor !== undefined) navigate(nodePath(successor.id));
  }, [successor?.id]);
  return (
    <>
      <BackLink href="nodes" text="All nodes" />
      {node !== undefined ? (
        <NodeDetails node={node} />
      ) : known === null ? (
        <NoDataYet />
      ) : (
        <section class="empty">
          <h1>Node not found</h1>
          <p>
            There is no node <code>{id}</code> in the mesh. It may have been removed.
          </p>
        </section>
      )}
    </>
  );
}

/** Finds the peer that was installed on a machine while its page was open. It has the same name but a new id. */
function useSuccessor(
  id: string,
  node: NodeView | undefined,
  all: readonly NodeView[] = [],
): NodeView | undefined {
  const machine = useRef<{ readonly id: string; readonly name: string } | null>(null);
  if (node?.kind === "manual") machine.current = { id, name: node.name };
  if (node !== undefined || machine.current?.id !== id) return undefined;
  const { name } = machine.current;
  return all.find((other) => other.kind === "peer" && other.name === name);
}

function NodeDetails({ node }: { readonly node: NodeView }) {
  const { lost } = useSession();
  const [open, setOpen] = useState<"remove" | "revoke" | null>(null);
  // The panels poll the node, which disappears before the revocation is answered.
  const [isRevoking, setIsRevoking] = useState(false);
  const may = useMay();
  // A peer holds keys, so it must be revoked and not just removed.
  const mayRevoke = useMayWithAuthority()("revoke", "nodes", node.id) && node.kind === "peer";
  const mayRemove = node.kind === "manual" && may("delete", "nodes", node.id);
  // The session reads the nodes again by itself.
  const controls = useControls(nodeResource, { onChange: () => {} });
  const close = () => setOpen(null);
  return (
    <>
      <div class="title">
        <h1>{node.displayName ?? node.name}</h1>
        {node.displayName !== undefined && <span class="muted">{node.name}</span>}
        <StateBadge node={node} />
        {node.board?.simulated && <SimulatedTag />}
        {node.self && <span class="tag">this node</span>}
        <Labels labels={{ ...node.labels, ...node.labelTexts }} />
        <PageHelp />
        <div class="title-actions">
          {controls.of(node)}
          {mayRemove && (
            <Button
              text="Remove"
              icon="remove"
              look="danger"
              disabled={lost.value}
              onClick={() => setOpen("remove")}
            />
          )}
          {mayRevoke && !node.self && (
            <Button
              text="Replace"
              disabled={lost.value}
              onClick={() => navigate(`replacements?node=${node.id}`)}
            />
          )}
          {mayRevoke && (
            <Button
              text="Revoke"
              icon="lock"
              look="danger"
              disabled={lost.value}
              onClick={() => setOpen("revoke")}
            />
          )}
        </div>
      </div>
      {controls.rest}
      <MembershipSummary node={node} />
      {!isRevoking && <Parts select={(feature) => feature.nodePanels} properties={{ node }} />}
      {open === "remove" && <RemoveDialog node={node} onClose={close} />}
      {open === "revoke" && <RevokeDialog node={node} onClose={close} onRevoking={setIsRevoking} />}
    </>
  );
}

function MembershipSummary({ node }: { readonly node: NodeView }) {
  const { lost } = useSession();
  const { state, since } = node.membership;
  const ageMs = useAge(since);
  const summary = lost.value
    ? `Was ${membershipStateLabels[state]} at the last update`
    : capitalized(
        node.kind === "manual" ? "Pi-Controller is not running there" : (stateMeanings[state] ?? state),
      ) + (ageMs === null ? "" : `; ${membershipStateLabels[state]} for ${formatDuration(ageMs)}`);
  return (
    <p class="muted">
      {summary}; last seen <Ago timestamp={node.lastSeen} />
    </p>
  );
}

function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
