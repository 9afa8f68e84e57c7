import {
  disableForwarding,
  type ForwarderStatus,
  type ForwardingSettings,
  getForwarding,
  listForwarders,
  syslogPort,
} from "@pi-controller/logs/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { NodeName } from "../components/node-name.tsx";
import { Facts, Section } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { useClient, useMay } from "../context.ts";
import { FormDialog } from "../forms/form.tsx";
import { WithLatest } from "../forms/revision.tsx";
import { useChanges, useLoaded } from "../session/session-context.ts";
import { ForwardingDialog } from "./forwarding-dialog.tsx";

/** The membership state whose colour a badge takes. */
const looks: Readonly<Record<ForwarderStatus["state"], string>> = {
  forwarding: "alive",
  connecting: "suspect",
  retrying: "dead",
  unverified: "dead",
  off: "left",
  unknown: "unknown",
};

/** Where the nodes send their journals, and how each of them is doing. */
export function ForwardingSection() {
  const client = useClient();
  const mayChange = useMay()("update", "log-forwarding");
  const [dialog, setDialog] = useState<"edit" | "disable" | null>(null);
  const refresh = useChanges(() => false, 1);
  const loaded = useLoaded((peer, call) => peer.call(getForwarding, {}, call), [refresh]);
  const settings = loaded.value?.settings ?? null;
  const callbacks = { onDone: loaded.reload, onClose: () => setDialog(null) };
  return (
    <>
      <Section
        title="Syslog server"
        lead="Every node sends its own journal, and catches up after an outage."
        actions={
          mayChange &&
          loaded.value !== null && (
            <>
              <Button
                text={settings === null ? "Set up…" : "Change…"}
                look="primary"
                onClick={() => setDialog("edit")}
              />
              {settings !== null && <Button text="Turn off…" onClick={() => setDialog("disable")} />}
            </>
          )
        }
      >
        <LoadedContent loaded={loaded}>
          {() =>
            settings === null ? (
              <p class="empty">Logs are not forwarded.</p>
            ) : (
              <SettingsFacts settings={settings} />
            )
          }
        </LoadedContent>
      </Section>
      {settings !== null && <NodeStates key={JSON.stringify(settings)} refresh={refresh} />}
      {dialog === "edit" && (
        <WithLatest
          load={(peer, call) => peer.callWithRevision(getForwarding, {}, call)}
          onClose={callbacks.onClose}
        >
          {(latest, revision) => (
            <ForwardingDialog settings={latest.settings} revision={revision} {...callbacks} />
          )}
        </WithLatest>
      )}
      {dialog === "disable" && (
        <FormDialog
          title="Turn off log forwarding"
          action="Turn off"
          busyText="Turning off…"
          danger
          onSubmit={() => client.call(disableForwarding, {})}
          {...callbacks}
        >
          <p>The settings are deleted. Anything logged while forwarding is off will not be sent later.</p>
        </FormDialog>
      )}
    </>
  );
}

function SettingsFacts({ settings }: { readonly settings: ForwardingSettings }) {
  const { ca, host, priority, transport, units = [] } = settings;
  const trusted = ca === undefined ? "public CAs" : "your own CA";
  return (
    <Facts
      facts={[
        ["Server", `${host}, port ${syslogPort(settings)}`],
        ["Transport", transport === "tls" ? `TLS, trusting ${trusted}` : "TCP, not encrypted"],
        ["Priority", priority === undefined ? "all" : `${priority} and more severe`],
        ["Units", units.join(", ") || "all"],
      ]}
    />
  );
}

function NodeStates({ refresh }: { readonly refresh: string }) {
  const loaded = useLoaded((client, call) => client.call(listForwarders, {}, call), [refresh]);
  return (
    <Section
      title="Nodes"
      lead="Lost lines were removed from a node’s journal before they could be sent. A restart resets the counts."
    >
      <LoadedContent loaded={loaded}>
        {({ items }) => (
          <ListTable
            label="Forwarding on each node"
            rows={items}
            keyOf={({ id }) => id}
            columns={[
              { label: "Node", cell: ({ id, name }) => <NodeName id={id} name={name} /> },
              {
                label: "State",
                cell: ({ problem, state }) => (
                  <span>
                    <span class={`badge badge-${looks[state]}`}>{state}</span>{" "}
                    <span class="muted">{problem}</span>
                  </span>
                ),
              },
              { label: "Sent", cell: ({ sent }) => sent.toLocaleString() },
              { label: "Lost", cell: ({ lost }) => lost.toLocaleString() },
              { label: "Last sent", cell: ({ lastSentAt }) => <Ago timestamp={lastSentAt} /> },
            ]}
          />
        )}
      </LoadedContent>
    </Section>
  );
}
