import { standardSelector, standardTimeOfDay, withStandardMidnight } from "@pi-controller/schema";
import * as contract from "@pi-controller/upgrades/contract";
import {
  describeWindow,
  UNATTENDED_RESTART_WARNING,
  type UpdateWindowView,
  type WindowDay,
  windowDays,
} from "@pi-controller/upgrades/contract";
import { MissingChannel } from "../../alerts/missing-channel.tsx";
import { FromNow } from "../../components/time.tsx";
import { Checkbox, Field, SelectField, toggledIn } from "../../forms/fields.tsx";
import { resourceOf } from "../../resources/resource.ts";
import { useControls } from "../../resources/use-controls.tsx";
import { TimeZoneField } from "../../time-zone/time-zone-field.tsx";
import { useDefaultTimeZone, useIsMeshTimeZone } from "../../time-zone/use-time-zone.ts";
import { BatchSizeField, batchSizeIn, MaxFailuresField, maxFailuresIn } from "../rollout-fields.tsx";

const DAY_NAMES: Readonly<Record<WindowDay, string>> = {
  mon: "Monday",
  tue: "Tuesday",
  wed: "Wednesday",
  thu: "Thursday",
  fri: "Friday",
  sat: "Saturday",
  sun: "Sunday",
};
const LENGTHS = Array.from({ length: 8 }, (_, index) => [String(index + 1), `${index + 1} h`] as const);

const weeklyWindow = resourceOf({
  noun: "weekly window",
  contract,
  get: contract.listDebianUpdates,
  within: "window",
  save: contract.scheduleDebianUpdates,
  remove: contract.unscheduleDebianUpdates,
  words: { add: "Set a window…", edit: "Change the window…", remove: "Remove the window" },
  draftOf: (window?: UpdateWindowView) => ({
    days: (window?.days ?? ["sun"]) as readonly string[],
    at: window?.at ?? "03:00",
    hours: String(window?.hours ?? 4),
    timeZone: window?.timeZone ?? "",
    labels: window?.labels ?? "",
    batchSize: String(window?.batchSize ?? 1),
    maxFailures: String(window?.maxFailures ?? 0),
    restart: window?.restart ?? false,
  }),
  useForm({ change, draft, field }) {
    const { days } = draft;
    const defaultTimeZone = useDefaultTimeZone();
    const [labels, timeZone] = [standardSelector(draft.labels.trim()), draft.timeZone || defaultTimeZone];
    const followsMesh = useIsMeshTimeZone(timeZone);
    const wanted = withStandardMidnight({
      days: windowDays.filter((day) => days.includes(day)),
      at: standardTimeOfDay(draft.at),
      hours: Number(draft.hours),
      restart: draft.restart,
      ...batchSizeIn(draft.batchSize),
      ...maxFailuresIn(draft.maxFailures),
      ...(labels !== "" && { labels }),
      ...(timeZone !== "" && !followsMesh && { timeZone }),
    });
    return {
      title: "Weekly window for updates",
      disabled: days.length === 0,
      input: wanted,
      fields: (
        <>
          <p>
            Nodes install Debian’s updates in turns, while nobody is watching. <b>There is no rollback.</b> If
            a node fails, your alert channels are told.
          </p>
          <MissingChannel topic="nodes" />
          <fieldset>
            <legend>Days</legend>
            {windowDays.map((day) => (
              <Checkbox
                key={day}
                value={days.includes(day)}
                onChange={() => change({ days: toggledIn(days, day) })}
              >
                {DAY_NAMES[day]}
              </Checkbox>
            ))}
          </fieldset>
          <Field label="Opens at" {...field("at")} />
          <SelectField
            label="Stays open for"
            hint="No node begins its update later."
            choices={LENGTHS}
            {...field("hours")}
          />
          <TimeZoneField {...field("timeZone")} value={timeZone} />
          <Field
            label="Labels"
            hint="Such as room=garden. Leave it empty to update all nodes."
            {...field("labels")}
          />
          <BatchSizeField {...field("batchSize")} />
          <MaxFailuresField {...field("maxFailures")} />
          <Checkbox {...field("restart")}>Restart nodes that need it</Checkbox>
          {draft.restart && <p class="warning">{UNATTENDED_RESTART_WARNING}</p>}
        </>
      ),
    };
  },
  useRemoval: () => ({ fields: <p>Nodes then look for updates and install them only when you ask.</p> }),
});

interface Properties {
  readonly window: UpdateWindowView | null;
  readonly onChange: () => void;
}

export function UpdateWindowSection({ window, onChange }: Properties) {
  const controls = useControls(weeklyWindow, { onChange });
  return (
    <>
      <h3>Weekly window</h3>
      {window === null ? (
        <p class="muted">There is none, so nodes look for updates and install them only when you ask.</p>
      ) : (
        <p>
          {describeWindow(window)}.{" "}
          {window.nextAt === null ? (
            <b>It stays closed, because its signature is no longer valid. Set it again.</b>
          ) : (
            <>
              It next opens <FromNow timestamp={window.nextAt} />.
            </>
          )}
        </p>
      )}
      <div class="resource-buttons">{window === null ? controls.general : controls.of(window)}</div>
      {controls.rest}
    </>
  );
}
