import { otherZonesText, setTimeZone } from "@pi-controller/nodes/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useClient, useMay } from "../context.ts";
import { FormDialog } from "../forms/form.tsx";
import { useSession } from "../session/session-context.ts";
import { browserTimeZone } from "./browser-time-zone.ts";
import { TimeZoneField } from "./time-zone-field.tsx";
import { useMeshTimeZone } from "./use-time-zone.ts";

/** Shows the mesh's time zone, and lets admins change it. */
export function TimeZonePanel() {
  const client = useClient();
  const { lost } = useSession();
  const mayChange = useMay()("update", "mesh");
  const loaded = useMeshTimeZone();
  const [chosen, setChosen] = useState<string | null>(null);
  const [kept, setKept] = useState<string | null>(null);
  return (
    <section class="panel" aria-label="Time zone">
      <div class="panel-title">
        <h2>Time zone</h2>
        {mayChange && (
          <Button
            text="Change time zone"
            disabled={lost.value}
            onClick={() => setChosen(loaded.value?.timeZone ?? browserTimeZone())}
          />
        )}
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
      {chosen !== null && (
        <FormDialog
          title="Change the time zone"
          manual="guides/time"
          action="Save"
          busyText="Saving…"
          onSubmit={() => client.call(setTimeZone, { timeZone: chosen })}
          onDone={(result) => {
            loaded.replace(result);
            setKept(otherZonesText(result.inOtherZones));
          }}
          onClose={() => setChosen(null)}
        >
          <TimeZoneField
            name="timeZone"
            value={chosen}
            onChange={setChosen}
            hint="For alerts, history and CSV files. Time rules and your own schedules follow it, unless they name a zone."
          />
        </FormDialog>
      )}
    </section>
  );
}
