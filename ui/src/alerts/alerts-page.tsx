import {
  type AlertView,
  type ChannelView,
  listAlerts,
  listChannels,
  testChannel,
} from "@pi-controller/alerts/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ManualLink } from "../components/help-link.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { PageHelp } from "../components/page-help.tsx";
import { Section } from "../components/panel.tsx";
import { TimeOfDay } from "../components/time.tsx";
import { useClient, useMay } from "../context.ts";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { ResourceList } from "../resources/sections.tsx";
import { useChanges, useLoaded } from "../session/session-context.ts";
import { channelResource } from "./channel-resource.tsx";
import { channelLabel } from "./labels.ts";
import "./alerts.css";

/** Longer than a node waits for the receiver. */
const TEST_TIMEOUT_MS = 45_000;
const POLL_EVERY_REFRESHES = 2;
const severityLooks = { info: "unknown", warning: "suspect", critical: "dead" } as const;

/** The alert channels with their delivery state, and the latest alerts. */
export function AlertsPage() {
  const may = useMay();
  const changes = useChanges(() => false, POLL_EVERY_REFRESHES);
  const client = useClient();
  const channels = useLoaded(
    async (peer, call) => (await peer.call(listChannels, {}, call)).items,
    [changes],
  );
  const alerts = useLoaded((peer, call) => peer.call(listAlerts, {}, call), [changes]);
  const testing = useSubmission(channels.reload);
  const [status, setStatus] = useState("");
  const test = async (channel: ChannelView) => {
    const { name } = channel;
    const label = channelLabel(channel);
    setStatus(`Sending a test message to ${label}…`);
    const { problem, sender } = await client
      .call(testChannel, { name }, { timeoutMs: TEST_TIMEOUT_MS })
      .finally(() => setStatus(""));
    setStatus(
      problem === null
        ? `${sender} delivered a test message to ${label}.`
        : `${sender} could not deliver a test message to ${label}. ${problem}`,
    );
  };
  return (
    <>
      <div class="title">
        <h1>Alerts</h1>
        <PageHelp />
      </div>
      <ResourceList
        resource={channelResource}
        loaded={channels}
        title="Channels"
        label="Alert channels"
        lead="Up to three nodes can send for each channel, so alerts arrive even if one fails."
        empty={
          <>
            No channels yet. Add one to get a message on your phone or by email when something fails.{" "}
            <ManualLink manual="recipes/node-alert">Follow the recipe</ManualLink>
          </>
        }
        rowActions={(channel) =>
          may("update", "alerts") && (
            <Button
              text="Test"
              of={channelLabel(channel)}
              disabled={testing.busy}
              onClick={() => void testing.run(() => test(channel))}
            />
          )
        }
      >
        <p class="alert-test" role="status">
          {status}
        </p>
        <SubmissionError of={testing} what="The test failed" />
      </ResourceList>
      <Section title="Recent alerts" lead="The latest 100, newest first.">
        <LoadedContent loaded={alerts}>
          {({ items }) => <AlertTable alerts={items} channels={channels.value ?? []} />}
        </LoadedContent>
      </Section>
    </>
  );
}

function AlertTable({
  alerts,
  channels,
}: {
  readonly alerts: readonly AlertView[];
  readonly channels: readonly ChannelView[];
}) {
  const labelOf = (name: string) => channels.find((channel) => channel.name === name)?.displayName ?? name;
  return (
    <ListTable
      label="Recent alerts"
      rows={alerts}
      keyOf={({ id }) => id}
      empty={<p>No alerts yet.</p>}
      columns={[
        {
          label: "Alert",
          cell: ({ text, title }) => (
            <div class="alert-cell">
              <b>{title}</b>
              {text !== "" && <span class="muted">{text}</span>}
            </div>
          ),
        },
        {
          label: "Severity",
          cell: ({ severity }) => <span class={`badge badge-${severityLooks[severity]}`}>{severity}</span>,
        },
        { label: "Time", cell: ({ at }) => <TimeOfDay timestamp={at} /> },
        {
          label: "Delivery",
          cell: ({ delivered, refused, waiting }) => (
            <div class="alert-cell">
              {delivered.length > 0 && <span>Sent to {delivered.map(labelOf).join(", ")}</span>}
              {waiting.length > 0 && <b>Waiting for {waiting.map(labelOf).join(", ")}</b>}
              {refused.map(({ channel, problem }) => (
                <span key={channel} class="problem">
                  Refused by {labelOf(channel)}: {problem}
                </span>
              ))}
            </div>
          ),
        },
      ]}
    />
  );
}
