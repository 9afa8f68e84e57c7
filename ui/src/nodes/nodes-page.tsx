import { PageHelp } from "../components/page-help.tsx";
import "./nodes.css";
import { useState } from "preact/hooks";
import { AddNodeButton } from "../add-node/add-node-button.tsx";
import { Button } from "../components/button.tsx";
import { NoDataYet } from "../components/loaded-content.tsx";
import { List } from "../components/panel.tsx";
import { useMayWithAuthority } from "../context.ts";
import { Parts } from "../features/parts.tsx";
import { navigate, query } from "../route/location.ts";
import { useSession } from "../session/session-context.ts";
import { matchesFilter, parseNodeOrder, parseState, sortNodes } from "./node-list.ts";
import { NodesToolbar, NodeTable } from "./node-table.tsx";
import { PendingPanel } from "./pending-nodes.tsx";

/** Further rows are rendered on request, because a thousand of them make a phone slow. */
const FIRST_ROWS = 150;

export function NodesPage() {
  const { nodes } = useSession();
  const mayAdd = useMayWithAuthority()("approve", "pending-nodes");
  const mayReplace = useMayWithAuthority()("revoke", "nodes");
  const [showAll, setShowAll] = useState(false);
  const all = nodes.value?.value;
  const filter = { search: query.value.get("q") ?? "", state: parseState(query.value.get("state")) };
  const order = parseNodeOrder(query.value.get("sort")) ?? { column: "name", descending: false };
  const matching = sortNodes(
    (all ?? []).filter((node) => matchesFilter(node, filter)),
    order,
  );
  const shown = showAll ? matching : matching.slice(0, FIRST_ROWS);
  return (
    <>
      <div class="title">
        <h1>Nodes</h1>
        <PageHelp />
        <div class="title-actions">
          <Parts select={(feature) => feature.nodeListActions} properties={{}} />
          {mayReplace && <Button text="Replace a node" onClick={() => navigate("replacements")} />}
          <AddNodeButton look="primary" />
        </div>
      </div>
      {all === undefined ? (
        <NoDataYet />
      ) : (
        <>
          <PendingPanel />
          <NodesToolbar nodes={all} filter={filter} order={order} />
          {matching.length > 0 ? (
            <NodeTable nodes={shown} order={order} />
          ) : (
            <p class="empty">No matching nodes.</p>
          )}
          {shown.length < matching.length && (
            <Button text={`Show all ${matching.length}`} onClick={() => setShowAll(true)} />
          )}
          {all.length === 1 && all[0]?.self && mayAdd && <FirstSteps />}
        </>
      )}
    </>
  );
}

/** How to add other nodes, for a mesh of one. */
function FirstSteps() {
  const mesh = useSession().mesh.value?.value;
  const failed = mesh?.discovery.filter(({ status }) => status === "failed") ?? [];
  const reachable = (mesh?.addresses ?? []).some((address) => !isLoopback(address));
  return (
    <section class="panel first-steps" aria-label="How to add other nodes">
      <h2>Add more nodes</h2>
      <p>
        Choose <b>Add node</b> to get a command that installs Pi-Controller on the next Raspberry Pi. A Pi
        that already runs it appears on this page after about a minute, ready for your approval.
      </p>
      {mesh !== undefined && !reachable && (
        <p>
          This node only accepts connections from the same machine, so other machines cannot join. To change
          that, start it with <code>--listen 0.0.0.0</code>.
        </p>
      )}
      {failed.length > 0 && (
        <>
          <h3>Why mDNS may find no nodes</h3>
          <List
            items={failed.map(
              ({ interface: name, address, reason }) => `${name} ${address}: ${reason ?? ""}`,
            )}
          />
        </>
      )}
    </section>
  );
}

function isLoopback(multiaddr: string): boolean {
  return multiaddr.startsWith("/ip4/127.") || multiaddr.startsWith("/ip6/::1/");
}
