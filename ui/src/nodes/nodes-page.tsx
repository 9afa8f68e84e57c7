import "./nodes.css";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { NoDataYet } from "../components/loaded-content.tsx";
import { List } from "../components/panel.tsx";
import { useMay, useMayWithAuthority } from "../context.ts";
import { Parts } from "../features/parts.tsx";
import { query } from "../route/location.ts";
import { securityPath } from "../security/paths.ts";
import { useSession } from "../session/session-context.ts";
import { FindMachinesDialog, RegisterDialog } from "./machine-dialogs.tsx";
import { matchesFilter, parseNodeOrder, parseState, sortNodes } from "./node-list.ts";
import { NodesToolbar, NodeTable } from "./node-table.tsx";
import { AddNodeDialog, PendingPanel } from "./pending-nodes.tsx";

/** Further rows are rendered on request, because a thousand of them make a phone slow. */
const FIRST_ROWS = 150;

export function NodesPage() {
  const { nodes, lost } = useSession();
  const [open, setOpen] = useState<"add" | "find" | "register" | null>(null);
  const may = useMay();
  const mayAdd = useMayWithAuthority()("approve", "pending-nodes");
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
        <div class="title-actions">
          <Parts select={(feature) => feature.nodeListActions} properties={{}} />
          {may("create", "nodes") && (
            <>
              <Button text="Find Raspberry Pis" disabled={lost.value} onClick={() => setOpen("find")} />
              <Button text="Register machine" disabled={lost.value} onClick={() => setOpen("register")} />
            </>
          )}
          {mayAdd && (
            <Button
              text="Add node"
              icon="plus"
              look="primary"
              disabled={lost.value}
              onClick={() => setOpen("add")}
            />
          )}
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
          {all.length === 1 && all[0]?.self && mayAdd && <FirstSteps onAdd={() => setOpen("add")} />}
        </>
      )}
      {open === "find" && <FindMachinesDialog onClose={() => setOpen(null)} />}
      {open === "register" && <RegisterDialog onClose={() => setOpen(null)} />}
      {open === "add" && <AddNodeDialog onClose={() => setOpen(null)} />}
    </>
  );
}

/** How to add other nodes, for a mesh of one. */
function FirstSteps({ onAdd }: { readonly onAdd: () => void }) {
  const mesh = useSession().mesh.value?.value;
  const failed = mesh?.discovery.filter(({ status }) => status === "failed") ?? [];
  const reachable = (mesh?.addresses ?? []).some((address) => !isLoopback(address));
  return (
    <section class="panel first-steps" aria-label="How to add other nodes">
      <h2>Add more nodes</h2>
      <ol class="steps">
        <li>Flash a card with Pi-Controller, insert it into the next Raspberry Pi, and power it on.</li>
        <li>
          On the same network, it appears above after about a minute. On another network, look it up by
          address under <b>Add a node</b>.
        </li>
        <li>Compare the fingerprint, then approve it with its set-up code.</li>
      </ol>
      <Button text="Add a node" icon="plus" onClick={onAdd} />
      <p>
        <b>Adding many nodes?</b> Put a <a href={securityPath("join-tokens")}>join token</a> on their cards,
        and they join automatically.
      </p>
      {mesh !== undefined && !reachable && (
        <p>
          This node only accepts connections from the same machine, so other machines cannot join. To change
          that, start it with <code>--listen 0.0.0.0</code>.
        </p>
      )}
      <p>
        <b>No Pi-Controller on a machine yet?</b> Choose “Register machine”, then install it over SSH from
        that machine’s page.
      </p>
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
