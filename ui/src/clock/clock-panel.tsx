import {
  type ClockView,
  getClock,
  setClockPolicy,
  timePolicyTexts,
  timeSourceTexts,
} from "@pi-controller/nodes/contract";
import { TIME_POLICIES, type TimePolicy } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useClient, useMay } from "../context.ts";
import { SelectField } from "../forms/fields.tsx";
import { FormDialog } from "../forms/form.tsx";
import { useRevisedSave, WithLatest } from "../forms/revision.tsx";
import { useSession } from "../session/session-context.ts";
import { BrowserTimeButton, clockText, useClock } from "./use-clock.tsx";

const choices = TIME_POLICIES.map((policy) => [policy, timePolicyTexts[policy]] as const);

/** Shows where the time comes from, and lets admins choose whether nodes wait for it after a boot. */
export function ClockPanel() {
  const { lost } = useSession();
  const mayChange = useMay()("update", "mesh");
  const clock = useClock();
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  return (
    <section class="panel" aria-label="Date and time">
      <div class="panel-title">
        <h2>Date and time</h2>
        {mayChange && <Button text="After a boot…" disabled={lost.value} onClick={() => setOpen(true)} />}
      </div>
      <LoadedContent loaded={clock}>
        {({ afterBoot, source, time }) => (
          <>
            <p>
              <b>{clockText(time)}</b> <span class="muted">{timeSourceTexts[source ?? "none"]}</span>
            </p>
            <p>After a boot: {timePolicyTexts[afterBoot]}.</p>
            {source !== "time-server" && (
              <p>
                <BrowserTimeButton clock={clock} />
              </p>
            )}
          </>
        )}
      </LoadedContent>
      {isOpen && (
        <WithLatest load={(peer, call) => peer.callWithRevision(getClock, {}, call)} onClose={close}>
          {({ afterBoot }, revision) => (
            <PolicyDialog present={afterBoot} revision={revision} onSet={clock.replace} onClose={close} />
          )}
        </WithLatest>
      )}
    </section>
  );
}

interface DialogProperties {
  readonly present: TimePolicy;
  readonly revision: string | null;
  readonly onSet: (clock: ClockView) => void;
  readonly onClose: () => void;
}

function PolicyDialog({ present, revision, onSet, onClose }: DialogProperties) {
  const client = useClient();
  const revised = useRevisedSave(revision);
  const [chosen, setChosen] = useState(present);
  return (
    <FormDialog
      title="Time after a boot"
      manual="concepts/clocks#after-a-boot"
      action="Save"
      busyText="Saving…"
      onSubmit={() => revised((options) => client.call(setClockPolicy, { afterBoot: chosen }, options))}
      onDone={onSet}
      onClose={onClose}
    >
      <SelectField
        name="afterBoot"
        label="Schedules and time rules"
        value={chosen}
        choices={choices}
        onChange={setChosen}
        hint="Without a battery, a Pi's own clock is behind by as long as its power was off."
      />
    </FormDialog>
  );
}
