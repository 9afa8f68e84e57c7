import { type ChannelView, TOPICS, testChannel } from "@pi-controller/alerts/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ManualLink } from "../components/help-link.tsx";
import { Icon } from "../components/icon.tsx";
import { ListTable } from "../components/list-table.tsx";
import { Ago } from "../components/time.tsx";
import { useClient, useMay } from "../context.ts";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { channelLabel, serviceLabels, serviceOf, topicLabels } from "./labels.ts";

/** Longer than a node waits for the receiver. */
const TEST_TIMEOUT_MS = 45_000;

const states = {
  ok: { look: "alive", label: "working" },
  untested: { look: "unknown", label: "not tested" },
  failing: { look: "dead", label: "failing" },
  paused: { look: "left", label: "paused" },
} as const;

interface Properties {
  readonly channels: readonly ChannelView[];
  readonly onEdit: (channel: ChannelView) => void;
  readonly onDelete: (channel: ChannelView) => void;
  readonly onChange: () => void;
}

export function ChannelTable({ channels, onEdit, onDelete, onChange }: Properties) {
  const client = useClient();
  const may = useMay();
  const testing = useSubmission(onChange);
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
  const actions = (channel: ChannelView) => (
    <>
      {may("update", "alerts") && (
        <>
          <Button
            text="Test"
            of={channelLabel(channel)}
            disabled={testing.busy}
            onClick={() => void testing.run(() => test(channel))}
          />
          <Button text="Edit" of={channelLabel(channel)} onClick={() => onEdit(channel)} />
        </>
      )}
      {may("delete", "alerts") && (
        <Button text="Delete" of={channelLabel(channel)} look="danger" onClick={() => onDelete(channel)} />
      )}
    </>
  );
  return (
    <>
      <ListTable
        label="Alert channels"
        rows={channels}
        keyOf={({ name }) => name}
        empty={
          <p>
            No channels yet. Add one to get a message on your phone or by email when something fails.{" "}
            <ManualLink manual="recipes/node-alert">Follow the recipe</ManualLink>
          </p>
        }
        columns={[
          { label: "Channel", cell: (channel) => <Identity {...channel} /> },
          { label: "State", cell: (channel) => <State {...channel} /> },
          { label: "Last delivery", cell: ({ deliveredAt }) => <Ago timestamp={deliveredAt} /> },
          { label: "Reports", cell: reports },
          { label: "Sent by", cell: senders },
        ]}
        actions={may("update", "alerts") || may("delete", "alerts") ? actions : undefined}
      />
      <p class="alert-test" role="status">
        {status}
      </p>
      <SubmissionError of={testing} what="The test failed" />
    </>
  );
}

function Identity(channel: ChannelView) {
  const { to } = channel;
  return (
    <div class="alert-cell">
      <b>{channelLabel(channel)}</b>
      <span class="muted">
        {to.length === 0 ? serviceLabels[serviceOf(channel)] : `Email to ${to.join(", ")}`}
      </span>
    </div>
  );
}

function State({ problem, state, waiting }: ChannelView) {
  const { label, look } = state in states ? states[state] : ({ label: state, look: "unknown" } as const);
  return (
    <div class="alert-cell">
      <span class={`badge badge-${look}`}>
        <Icon name={look} />
        {label}
      </span>
      {state === "failing" && <span class="problem">{problem}</span>}
      {waiting > 0 && <span>{waiting === 1 ? "1 alert is waiting" : `${waiting} alerts are waiting`}</span>}
    </div>
  );
}

function reports(channel: ChannelView): string {
  const topics = TOPICS.filter((topic) => channel.topics.includes(topic));
  return topics.length === TOPICS.length
    ? "Everything"
    : topics.map((topic) => topicLabels[topic]).join(", ");
}

function senders(channel: ChannelView): string {
  return (
    channel.senders.map(({ isAlive, name }) => (isAlive ? name : `${name} (down)`)).join(", ") || "no node"
  );
}
