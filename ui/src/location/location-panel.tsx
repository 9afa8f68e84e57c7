import { clearLocation, getLocation, type LocationView, setLocation } from "@pi-controller/nodes/contract";
import { locationText } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useClient, useMay } from "../context.ts";
import { FormDialog } from "../forms/form.tsx";
import { useRevisedSave, WithLatest } from "../forms/revision.tsx";
import { useSession } from "../session/session-context.ts";
import { LocationField } from "./location-field.tsx";
import { SunCheck } from "./sun-check.tsx";
import { useMeshLocation } from "./use-location.ts";

/** Shows the mesh's location, and lets admins change or remove it. */
export function LocationPanel() {
  const { lost } = useSession();
  const mayChange = useMay()("update", "mesh");
  const loaded = useMeshLocation();
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  const current = loaded.value?.location ?? null;
  return (
    <section class="panel" aria-label="Location">
      <div class="panel-title">
        <h2>Location</h2>
        {mayChange && (
          <Button
            text={current === null ? "Set location" : "Change location"}
            disabled={lost.value || loaded.value === null}
            onClick={() => setOpen(true)}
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
      {isOpen && (
        <WithLatest load={(peer, call) => peer.callWithRevision(getLocation, {}, call)} onClose={close}>
          {(present, revision) => (
            <LocationDialog present={present} revision={revision} onSet={loaded.replace} onClose={close} />
          )}
        </WithLatest>
      )}
    </section>
  );
}

interface DialogProperties {
  readonly present: LocationView;
  readonly revision: string | null;
  readonly onSet: (view: LocationView) => void;
  readonly onClose: () => void;
}

function LocationDialog({ present, revision, onSet, onClose }: DialogProperties) {
  const client = useClient();
  const revised = useRevisedSave(revision);
  const [typed, setTyped] = useState(present.location === null ? "" : locationText(present.location));
  const isRemoval = present.location !== null && typed.trim() === "";
  const save = async (location: string) => {
    if (!isRemoval) return revised((options) => client.call(setLocation, { location }, options));
    await revised((options) => client.call(clearLocation, {}, options));
    return client.call(getLocation, {});
  };
  return (
    <FormDialog
      title="Set the location"
      manual="guides/time"
      action={isRemoval ? "Remove location" : "Save"}
      busyText="Saving…"
      onSubmit={() => save(typed)}
      onDone={onSet}
      onClose={onClose}
    >
      <LocationField value={typed} onChange={setTyped} mesh={present} />
    </FormDialog>
  );
}
