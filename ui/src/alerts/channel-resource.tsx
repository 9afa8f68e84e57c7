import * as contract from "@pi-controller/alerts/contract";
import { type ChannelView, DEFAULT_DELAY_SECONDS, TOPICS, type Topic } from "@pi-controller/alerts/contract";
import { Icon } from "../components/icon.tsx";
import { Ago } from "../components/time.tsx";
import { derivedName } from "../forms/derived-name.ts";
import { Checkbox, choicesOf, Field, SelectField } from "../forms/fields.tsx";
import { typedSeconds } from "../forms/typed-duration.ts";
import { type DialogProperties, EditDialog } from "../resources/dialogs.tsx";
import { type FormParts, type FormState, resourceOf } from "../resources/resource.ts";
import "./alerts.css";
import { destinationOf, newDestinationDraft } from "./destination-draft.ts";
import { DestinationForm } from "./destination-form.tsx";
import { channelLabel, kindOf, serviceLabels, serviceOf, topicLabels } from "./labels.ts";

export const channelResource = resourceOf({
  noun: "channel",
  contract,
  get: contract.getChannel,
  create: contract.createChannel,
  save: contract.updateChannel,
  remove: contract.deleteChannel,
  // A call waits until other nodes have the secret.
  timeoutMs: 45_000,
  words: { add: "Add channel" },
  draftOf,
  titleOf: channelLabel,
  useForm,
  columns: [
    { label: "Channel", cell: (channel) => <Identity {...channel} /> },
    { label: "State", cell: (channel) => <State {...channel} /> },
    { label: "Last delivery", cell: ({ deliveredAt }) => <Ago timestamp={deliveredAt} /> },
    { label: "Reports", cell: reports },
    { label: "Sent by", cell: senders },
  ],
  useRemoval: ({ waiting }) => ({
    fields: (
      <p>
        Its destination is erased from all nodes.
        {waiting > 0 && " The alerts that are waiting for it will not be sent."}
      </p>
    ),
  }),
});

export function AddChannelDialog(given: Omit<DialogProperties<ChannelView>, "resource">) {
  return <EditDialog {...given} resource={channelResource} />;
}

function draftOf(channel: ChannelView | undefined) {
  return {
    displayName: channel === undefined ? "" : channelLabel(channel),
    service: channel === undefined ? "ntfy" : serviceOf(channel),
    topics: TOPICS.filter((topic) => channel?.topics.includes(topic) ?? true),
    delaySeconds: String(channel?.delaySeconds ?? DEFAULT_DELAY_SECONDS),
    paused: channel?.paused ?? false,
    hasNewDestination: channel === undefined || channel.senders.length === 0,
    destination: newDestinationDraft(channel?.to ?? []),
  };
}

function useForm({
  draft,
  field,
  row: channel,
  rows,
}: FormState<ChannelView, ReturnType<typeof draftOf>>): FormParts {
  const { destination, hasNewDestination, paused, service, topics } = draft;
  const taken = rows.map(({ name }) => name);
  const kind = kindOf(service);
  const displayName = draft.displayName.trim();
  const name = channel?.name ?? derivedName(kind, { displayName: displayName || service }, taken);
  // An existing channel keeps its kind.
  const services = choicesOf(serviceLabels).filter(
    ([each]) => channel === undefined || kindOf(each) === kind,
  );
  return {
    ...(channel === undefined && { title: "Add an alert channel", action: "Add" }),
    manual: "guides/alerts#add-a-channel",
    disabled: topics.length === 0,
    input: {
      name,
      displayName: displayName === "" || displayName === name ? null : displayName,
      topics,
      delaySeconds:
        draft.delaySeconds.trim() === "" ? DEFAULT_DELAY_SECONDS : typedSeconds(draft.delaySeconds),
      paused,
      ...(channel === undefined && { kind }),
      ...(hasNewDestination && destinationOf(service, destination)),
    },
    fields: (
      <>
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
          <DestinationForm service={service} draft={destination} onChange={field("destination").onChange} />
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
      </>
    ),
  };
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

const states = {
  ok: { look: "alive", label: "working" },
  untested: { look: "unknown", label: "not tested" },
  failing: { look: "dead", label: "failing" },
  paused: { look: "left", label: "paused" },
} as const;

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
