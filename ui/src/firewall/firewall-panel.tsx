import {
  firewallNote,
  listFirewalls,
  type NodeFirewall,
  removeFirewall,
} from "@pi-controller/firewall/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { HelpLink } from "../components/help-link.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { NodeName } from "../components/node-name.tsx";
import { useClient, useMay } from "../context.ts";
import type { NodeProperties } from "../features/define-feature.ts";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { useLoaded, useSession } from "../session/session-context.ts";
import { CHANGE_TIMEOUT_MS, FirewallDialog, problemOf, settingsOfAll } from "./firewall-dialog.tsx";

/** The firewall of one node, or of all nodes if none is given. */
export function FirewallPanel({ node }: Partial<NodeProperties>) {
  const loaded = useLoaded((client, call) => client.call(listFirewalls, {}, call));
  return (
    <section class="panel" aria-label="Firewall">
      <LoadedContent loaded={loaded}>
        {({ items }) => (
          <Firewalls
            items={items.filter(({ id }) => node === undefined || id === node.id)}
            everywhere={node === undefined}
            reload={loaded.reload}
          />
        )}
      </LoadedContent>
    </section>
  );
}

interface Properties {
  readonly items: readonly NodeFirewall[];
  readonly everywhere: boolean;
  readonly reload: () => void;
}

function Firewalls({ items, everywhere, reload }: Properties) {
  const client = useClient();
  const { lost, nodes } = useSession();
  const may = useMay();
  const submission = useSubmission();
  const [isOpen, setOpen] = useState(false);
  const self = nodes.value?.value.find((node) => node.self)?.id;
  const example = items.find(({ id }) => id === self) ?? items[0];
  if (example === undefined) return null;
  const note = firewallNote(example);
  const isOn = items.some(({ state }) => state === "on");
  const isDisabled = lost.value || submission.busy || (!everywhere && example.obstacle !== null);
  const turnOff = () =>
    submission.run(async () => {
      const { items: results } = await client.call(
        removeFirewall,
        { nodes: everywhere ? undefined : [example.id] },
        { timeoutMs: CHANGE_TIMEOUT_MS },
      );
      reload();
      if (results.some(({ problem }) => problem !== null)) throw problemOf(results);
    });
  return (
    <>
      <div class="panel-title">
        <h2>Firewall</h2>
        <HelpLink manual="guides/firewall" />
        {may("update", "firewall") && (
          <Button text={isOn ? "Change" : "Turn on"} disabled={isDisabled} onClick={() => setOpen(true)} />
        )}
        {isOn && may("delete", "firewall") && (
          <Button text="Turn off" disabled={isDisabled} onClick={() => void turnOff()} />
        )}
      </div>
      <SubmissionError of={submission} />
      {everywhere ? (
        <ListTable
          label="Firewalls"
          columns={[
            { label: "Node", cell: ({ id, name }) => <NodeName id={id} name={name} /> },
            { label: "Firewall", cell: stateText },
            { label: "Note", cell: firewallNote },
          ]}
          rows={items}
          keyOf={({ id }) => id}
          empty="There are no nodes."
        />
      ) : (
        <p>
          {stateText(example)}
          {note !== null && `. ${note}`}
        </p>
      )}
      {isOpen && (
        <FirewallDialog
          settings={settingsOfAll(items)}
          nodes={everywhere ? items.filter(({ obstacle }) => obstacle === null) : [example]}
          everywhere={everywhere}
          onDone={reload}
          onClose={() => setOpen(false)}
        />
      )}
    </>
  );
}

function stateText({ settings, simulated, state }: NodeFirewall): string {
  if (state === "unknown") return "Unknown";
  if (settings === null) return "Off";
  const on = simulated ? "On (simulated: nothing is filtered)" : "On";
  return settings.ports.length === 0 ? on : `${on}; also open: ${settings.ports.join(", ")}`;
}
