import * as contract from "@pi-controller/logs/contract";
import {
  type ForwarderStatus,
  type ForwardingSettings,
  listForwarders,
  syslogPort,
} from "@pi-controller/logs/contract";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { NodeName } from "../components/node-name.tsx";
import { Facts, Section } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import type { Resource } from "../resources/resource.ts";
import { SettingSection } from "../resources/sections.tsx";
import { useChanges, useLoaded } from "../session/session-context.ts";

const severities = contract.priorities.toReversed().map((name) => [name, `${name} and more severe`]);

const forwarding: Resource<ForwardingSettings> = {
  noun: "log forwarding",
  contract,
  get: contract.getForwarding,
  within: "settings",
  save: contract.setForwarding,
  remove: contract.disableForwarding,
  words: { add: "Set up…", edit: "Change…", remove: "Turn off…" },
  fields: {
    host: { hint: "Its name or IP address. It receives whatever programs log, secrets included" },
    transport: { choices: { tls: "TLS", tcp: "TCP, not encrypted" } },
    port: { placeholder: "6514 for TLS, 514 for TCP" },
    ca: {
      hint: "Leave it empty if a public CA signed the server’s certificate",
      placeholder: "-----BEGIN CERTIFICATE-----",
      isMultiline: true,
      when: ({ transport }) => transport === "tls",
    },
    priority: { choices: { "": "all", ...Object.fromEntries(severities) } },
    units: { hint: "Such as ssh, kernel. Leave it empty for all" },
    framing: {
      hint: "Try the other one if the server stores nothing",
      choices: { "octet-counting": "Octet counting", newline: "One message per line" },
    },
    maxLineBytes: { placeholder: String(contract.DEFAULT_MAX_LINE_BYTES) },
  },
  useRemoval: () => ({
    title: "Turn off log forwarding?",
    fields: <p>The settings are deleted. Anything logged while forwarding is off will not be sent later.</p>,
  }),
};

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
  return (
    <SettingSection
      resource={forwarding}
      title="Syslog server"
      lead="Every node sends its own journal, and catches up after an outage."
      manual="guides/logs#forwarding-to-syslog"
      empty="Logs are not forwarded."
      after={() => <NodeStates />}
    >
      {(settings) => <SettingsFacts settings={settings} />}
    </SettingSection>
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

function NodeStates() {
  const refresh = useChanges(() => false, 1);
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
