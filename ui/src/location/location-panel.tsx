import { clearLocation, getLocation, setLocation } from "@pi-controller/nodes/contract";
import { locationText } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useClient, useMay } from "../context.ts";
import { FormDialog } from "../forms/form.tsx";
import { useSession } from "../session/session-context.ts";
import { LocationField } from "./location-field.tsx";
import { SunCheck } from "./sun-check.tsx";
import { useMeshLocation } from "./use-location.ts";

/** Shows the mesh's location, and lets admins change or remove it. */
export function LocationPanel() {
  const client = useClient();
  const { lost } = useSession();
  const mayChange = useMay()("update", "mesh");
  const loaded = useMeshLocation();
  const [typed, setTyped] = useState<string | null>(null);
  const current = loaded.value?.location ?? null;
  const isRemoval = current !== null && typed?.trim() === "";
  const save = async (location: string) => {
    if (!isRemoval) return client.call(setLocation, { location });
    await client.call(clearLocation, {});
    return client.call(getLocation, {});
  };
  return (
    <section class="panel" aria-label="Location">
      <div class="panel-title">
        <h2>Location</h2>
        {mayChange && (
          <Button
            text={current === null ? "Set location" : "Change location"}
            disabled={lost.value || loaded.value === null}
            onClick={() => setTyped(current === null ? "" : locationText(current))}
          />
        )}
      </div>
      <LoadedContent loaded={loaded}>
        {({ location, timeZone }) =>
          location === null ? (
            <p>
              <b>None</b> <span class="muted">Rules need it for sunrise and sunset.</span>
            </p>
          ) : (
            <>
              <p>
                <b>{locationText(location)}</b>
              </p>
              <SunCheck location={location} timeZone={timeZone} />
            </>
          )
        }
      </LoadedContent>
      {typed !== null && loaded.value !== null && (
        <FormDialog
          title="Set the location"
          manual="guides/time"
          action={isRemoval ? "Remove location" : "Save"}
          busyText="Saving…"
          onSubmit={() => save(typed)}
          onDone={(result) => loaded.replace(result)}
          onClose={() => setTyped(null)}
        >
          <LocationField value={typed} onChange={setTyped} mesh={loaded.value} />
        </FormDialog>
      )}
    </section>
  );
}
