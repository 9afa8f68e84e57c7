import {
  type AlertView,
  type ChannelView,
  getChannel,
  listAlerts,
  listChannels,
} from "@pi-controller/alerts/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { PageHelp } from "../components/page-help.tsx";
import { Section } from "../components/panel.tsx";
import { TimeOfDay } from "../components/time.tsx";
import { useMay } from "../context.ts";
import { WithLatest } from "../forms/revision.tsx";
import { useChanges, useLoaded } from "../session/session-context.ts";
import { ChannelDialog, DeleteChannelDialog } from "./channel-dialog.tsx";
import { ChannelTable } from "./channel-table.tsx";
import "./alerts.css";

const POLL_EVERY_REFRESHES = 2;
const severityLooks = { info: "unknown", warning: "suspect", critical: "dead" } as const;

/** The alert channels with their delivery state, and the latest alerts. */
export function AlertsPage() {
  const may = useMay();
  const changes = useChanges(() => false, POLL_EVERY_REFRESHES);
  const channels = useLoaded((client, call) => client.call(listChannels, {}, call), [changes]);
  const alerts = useLoaded((client, call) => client.call(listAlerts, {}, call), [changes]);
  const [editing, setEditing] = useState<ChannelView | "new" | null>(null);
  const [deleting, setDeleting] = useState<ChannelView | null>(null);
  const form = (channel?: ChannelView, revision: string | null = null) => (
    <ChannelDialog
      channel={channel}
      revision={revision}
      taken={channels.value?.items.map(({ name }) => name) ?? []}
      onDone={channels.reload}
      onClose={() => setEditing(null)}
    />
  );
  return (
    <>
      <div class="title">
        <h1>Alerts</h1>
        <PageHelp />
        {may("create", "alerts") && (
          <div class="title-actions">
            <Button text="Add channel" look="primary" onClick={() => setEditing("new")} />
          </div>
        )}
      </div>
      <Section
        title="Channels"
        lead="Up to three nodes can send for each channel, so alerts arrive even if one fails."
      >
        <LoadedContent loaded={channels}>
          {({ items }) => (
            <ChannelTable
              channels={items}
              onEdit={setEditing}
              onDelete={setDeleting}
              onChange={channels.reload}
            />
          )}
        </LoadedContent>
      </Section>
      <Section title="Recent alerts" lead="The latest 100, newest first.">
        <LoadedContent loaded={alerts}>
          {({ items }) => <AlertTable alerts={items} channels={channels.value?.items ?? []} />}
        </LoadedContent>
      </Section>
      {editing === "new" && form()}
      {editing !== null && editing !== "new" && (
        <WithLatest
          load={(client, call) => client.callWithRevision(getChannel, { name: editing.name }, call)}
          onClose={() => setEditing(null)}
        >
          {form}
        </WithLatest>
      )}
      {deleting !== null && (
        <DeleteChannelDialog channel={deleting} onDone={channels.reload} onClose={() => setDeleting(null)} />
      )}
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
