import { standardSelector, standardTimeOfDay, withStandardMidnight } from "@pi-controller/schema";
import {
  describeWindow,
  listDebianUpdates,
  scheduleDebianUpdates,
  UNATTENDED_RESTART_WARNING,
  type UpdateWindowView,
  unscheduleDebianUpdates,
  type WindowDay,
  windowDays,
} from "@pi-controller/upgrades/contract";
import { useState } from "preact/hooks";
import { MissingChannel } from "../../alerts/missing-channel.tsx";
import { Button } from "../../components/button.tsx";
import { FromNow } from "../../components/time.tsx";
import { useClient } from "../../context.ts";
import { Checkbox, Field, SelectField, toggledIn, useDraft } from "../../forms/fields.tsx";
import { CONFIRMED, type DialogCallbacks, PasswordDialog } from "../../forms/form.tsx";
import { useRevisedSave, WithLatest } from "../../forms/revision.tsx";
import { SubmissionError, useSubmission } from "../../forms/submission.tsx";
import { useSession } from "../../session/session-context.ts";
import { TimeZoneField } from "../../time-zone/time-zone-field.tsx";
import { useDefaultTimeZone, useIsMeshTimeZone } from "../../time-zone/use-time-zone.ts";
import { BatchSizeField, batchSizeIn, MaxFailuresField, maxFailuresIn } from "../rollout-fields.tsx";

interface Properties {
  readonly window: UpdateWindowView | null;
  readonly mayChange: boolean;
  readonly onChange: () => void;
}

/** The weekly window, with buttons to set and remove it. */
export function UpdateWindowSection({ window, mayChange, onChange }: Properties) {
  const client = useClient();
  const { lost } = useSession();
  const removal = useSubmission(onChange);
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  const remove = () => void removal.run(() => client.call(unscheduleDebianUpdates, {}));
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
      <SubmissionError of={removal} />
      {mayChange && (
        <div class="toolbar">
          <Button
            text={window === null ? "Set a window…" : "Change the window…"}
            disabled={lost.value}
            onClick={() => setOpen(true)}
          />
          {window !== null && (
            <Button text="Remove the window" disabled={removal.busy || lost.value} onClick={remove} />
          )}
        </div>
      )}
      {isOpen && (
        <WithLatest load={(peer, call) => peer.callWithRevision(listDebianUpdates, {}, call)} onClose={close}>
          {(latest, revision) => (
            <WindowDialog window={latest.window} revision={revision} onDone={onChange} onClose={close} />
          )}
        </WithLatest>
      )}
    </>
  );
}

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

interface DialogProperties extends DialogCallbacks, Pick<Properties, "window"> {
  readonly revision: string | null;
}

function WindowDialog({ window, revision, ...dialog }: DialogProperties) {
  const client = useClient();
  const revised = useRevisedSave(revision);
  const [days, setDays] = useState<readonly string[]>(window?.days ?? ["sun"]);
  const [draft, field] = useDraft({
    at: window?.at ?? "03:00",
    hours: String(window?.hours ?? 4),
    timeZone: window?.timeZone ?? "",
    labels: window?.labels ?? "",
    batchSize: String(window?.batchSize ?? 1),
    maxFailures: String(window?.maxFailures ?? 0),
    restart: window?.restart ?? false,
  });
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
  return (
    <PasswordDialog
      title="Weekly window for updates"
      action="Save"
      busyText="Saving…"
      disabled={days.length === 0}
      onSubmit={(password) =>
        revised((options) =>
          client.call(scheduleDebianUpdates, { ...wanted, password }, { ...CONFIRMED, ...options }),
        )
      }
      {...dialog}
    >
      <p>
        Nodes install Debian’s updates in turns, while nobody is watching. <b>There is no rollback.</b> If a
        node fails, your alert channels are told.
      </p>
      <MissingChannel topic="nodes" />
      <fieldset>
        <legend>Days</legend>
        {windowDays.map((day) => (
          <Checkbox key={day} value={days.includes(day)} onChange={() => setDays(toggledIn(days, day))}>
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
    </PasswordDialog>
  );
}
