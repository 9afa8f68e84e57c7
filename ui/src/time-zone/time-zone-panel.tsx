import { getTimeZone, otherZonesText, setTimeZone, type ZonedItem } from "@pi-controller/nodes/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useClient, useMay } from "../context.ts";
import { FormDialog } from "../forms/form.tsx";
import { useRevisedSave, WithLatest } from "../forms/revision.tsx";
import { useSession } from "../session/session-context.ts";
import { browserTimeZone } from "./browser-time-zone.ts";
import { TimeZoneField } from "./time-zone-field.tsx";
import { useMeshTimeZone } from "./use-time-zone.ts";

/** Shows the mesh's time zone, and lets admins change it. */
export function TimeZonePanel() {
  const { lost } = useSession();
  const mayChange = useMay()("update", "mesh");
  const loaded = useMeshTimeZone();
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  const [kept, setKept] = useState<string | null>(null);
  return (
    <section class="panel" aria-label="Time zone">
      <div class="panel-title">
        <h2>Time zone</h2>
        {mayChange && <Button text="Change time zone" disabled={lost.value} onClick={() => setOpen(true)} />}
      </div>
      <LoadedContent loaded={loaded}>
        {({ timeZone }) => (
          <p>
            <b>{timeZone ?? "None"}</b>{" "}
            <span class="muted">This page shows times in your browser’s zone, {browserTimeZone()}.</span>
          </p>
        )}
      </LoadedContent>
      {kept !== null && <p role="status">{kept}</p>}
      {isOpen && (
        <WithLatest load={(peer, call) => peer.callWithRevision(getTimeZone, {}, call)} onClose={close}>
          {({ timeZone }, revision) => (
            <TimeZoneDialog
              present={timeZone}
              revision={revision}
              onSet={(chosen, inOtherZones) => {
                loaded.replace({ timeZone: chosen });
                setKept(otherZonesText(inOtherZones));
              }}
              onClose={close}
            />
          )}
        </WithLatest>
      )}
    </section>
  );
}

interface DialogProperties {
  readonly present: string | null;
  readonly revision: string | null;
  readonly onSet: (timeZone: string, inOtherZones: ZonedItem[]) => void;
  readonly onClose: () => void;
}

function TimeZoneDialog({ present, revision, onSet, onClose }: DialogProperties) {
  const client = useClient();
  const revised = useRevisedSave(revision);
  const [chosen, setChosen] = useState(present ?? browserTimeZone());
  return (
    <FormDialog
      title="Change the time zone"
      manual="guides/time"
      action="Save"
      busyText="Saving…"
      onSubmit={() => revised((options) => client.call(setTimeZone, { timeZone: chosen }, options))}
      onDone={({ inOtherZones, timeZone }) => onSet(timeZone, inOtherZones)}
      onClose={onClose}
    >
      <TimeZoneField
        name="timeZone"
        value={chosen}
        onChange={setChosen}
        hint="For alerts, history and CSV files. Time rules and your own schedules follow it, unless they name a zone."
      />
    </FormDialog>
  );
}
