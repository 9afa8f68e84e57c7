import {
  type ChannelView,
  createChannel,
  DEFAULT_DELAY_SECONDS,
  deleteChannel,
  TOPICS,
  type Topic,
  updateChannel,
} from "@pi-controller/alerts/contract";
import { parseInput } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { useClient } from "../context.ts";
import { derivedName } from "../forms/derived-name.ts";
import { Checkbox, choicesOf, Field, SelectField, useDraft } from "../forms/fields.tsx";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { useRevisedSave } from "../forms/revision.tsx";
import { typedSeconds } from "../forms/typed-duration.ts";
import "./alerts.css";
import { destinationOf, newDestinationDraft } from "./destination-draft.ts";
import { DestinationForm } from "./destination-form.tsx";
import { channelLabel, kindOf, serviceLabels, serviceOf, topicLabels } from "./labels.ts";

/** The call waits until other nodes have the secret. */
const SAVING = { timeoutMs: 45_000 };

interface Properties extends DialogCallbacks {
  /** Undefined for a new one. */
  readonly channel: ChannelView | undefined;
  readonly revision?: string | null;
  readonly taken: readonly string[];
}

/** Adds or changes a channel. */
export function ChannelDialog({ channel, revision = null, taken, ...callbacks }: Properties) {
  const client = useClient();
  const revised = useRevisedSave(revision);
  const [draft, field] = useDraft({
    displayName: channel === undefined ? "" : channelLabel(channel),
    service: channel === undefined ? "ntfy" : serviceOf(channel),
    topics: TOPICS.filter((topic) => channel?.topics.includes(topic) ?? true),
    delaySeconds: String(channel?.delaySeconds ?? DEFAULT_DELAY_SECONDS),
    paused: channel?.paused ?? false,
    hasNewDestination: channel === undefined || channel.senders.length === 0,
  });
  const [destination, setDestination] = useState(() => newDestinationDraft(channel?.to ?? []));
  const { hasNewDestination, paused, service, topics } = draft;
  const kind = kindOf(service);
  const displayName = draft.displayName.trim();
  const name = channel?.name ?? derivedName(kind, { displayName: displayName || service }, taken);
  // An existing channel keeps its kind.
  const services = choicesOf(serviceLabels).filter(
    ([each]) => channel === undefined || kindOf(each) === kind,
  );
  const save = async () => {
    const delaySeconds =
      draft.delaySeconds.trim() === "" ? DEFAULT_DELAY_SECONDS : typedSeconds(draft.delaySeconds);
    const input = {
      name,
      displayName: displayName === "" || displayName === name ? null : displayName,
      topics,
      delaySeconds,
      paused,
      ...(hasNewDestination && destinationOf(service, destination)),
    };
    return channel === undefined
      ? client.call(createChannel, parseInput(createChannel.input, { ...input, kind }, "channel"), SAVING)
      : revised((options) =>
          client.call(updateChannel, parseInput(updateChannel.input, input, "channel"), {
            ...SAVING,
            ...options,
          }),
        );
  };
  return (
    <FormDialog
      title={channel === undefined ? "Add an alert channel" : `Edit ${channelLabel(channel)}`}
      manual="guides/alerts#add-a-channel"
      action={channel === undefined ? "Add" : "Save"}
      busyText="Saving…"
      disabled={topics.length === 0}
      onSubmit={save}
      {...callbacks}
    >
      {channel !== undefined && (
        <>
          <Checkbox {...field("paused")}>Pause this channel</Checkbox>
          <Checkbox {...field("hasNewDestination")}>Replace its destination, which is kept secret</Checkbox>
        </>
      )}
      {hasNewDestination && services.length > 1 && (
        <SelectField label="Send by" {...field("service")} choices={services} />
      )}
      {hasNewDestination && (
        <DestinationForm service={service} draft={destination} onChange={setDestination} />
      )}
      <Field
        label="Name"
        {...field("displayName")}
        placeholder={name}
        hint={displayName === "" ? "Optional, such as My phone" : `In commands, it is called ${name}.`}
      />
      <details open={channel !== undefined}>
        <summary>More settings</summary>
        <div class="stack">
          <TopicChoices {...field("topics")} />
          <Field
            label="Delay in seconds"
            {...field("delaySeconds")}
            inputMode="numeric"
            hint="An outage or other problem that ends sooner is not reported."
          />
        </div>
      </details>
    </FormDialog>
  );
}

function TopicChoices({
  value,
  onChange,
}: {
  readonly value: Topic[];
  readonly onChange: (topics: Topic[]) => void;
}) {
  const choose = (topic: Topic, isChosen: boolean) =>
    onChange(TOPICS.filter((each) => (each === topic ? isChosen : value.includes(each))));
  return (
    <fieldset class="choices alert-topics">
      <legend>Report</legend>
      {TOPICS.map((topic) => (
        <Checkbox key={topic} value={value.includes(topic)} onChange={(isChosen) => choose(topic, isChosen)}>
          {topicLabels[topic]}
        </Checkbox>
      ))}
      {value.length === 0 && <p class="problem">Choose at least one.</p>}
    </fieldset>
  );
}

export function DeleteChannelDialog({
  channel,
  ...callbacks
}: DialogCallbacks & { readonly channel: ChannelView }) {
  const client = useClient();
  const { name, waiting } = channel;
  return (
    <FormDialog
      title={`Delete ${channelLabel(channel)}?`}
      action="Delete"
      busyText="Deleting…"
      danger
      onSubmit={() => client.call(deleteChannel, { name })}
      {...callbacks}
    >
      <p>
        Its destination is erased from all nodes.
        {waiting > 0 && " The alerts that are waiting for it will not be sent."}
      </p>
    </FormDialog>
  );
}
