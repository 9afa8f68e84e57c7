import { rulesAllow } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { ClockNotice } from "../../components/notices.tsx";
import { StartPage } from "../../components/pages.tsx";
import { useClient, useIdentity } from "../../context.ts";
import { FormDialog } from "../../forms/form.tsx";
import { SubmissionError, useSubmission } from "../../forms/submission.tsx";
import { stopOutputs } from "../../stops/stop-elsewhere.ts";
import { stopResult } from "../../stops/stop-result.ts";
import { UnprotectedDevices } from "../../stops/unprotected-devices.tsx";
import { RecoveryCodes, SetupForm } from "./setup.tsx";

interface Properties {
  /** The new recovery codes, from when the factor is on until the user has saved them. */
  readonly codes: readonly string[] | null;
  readonly onCodes: (codes: readonly string[] | null) => void;
}

/** Replaces the application for a user who lacks a required second factor. */
export function RequiredPage({ codes, onCodes }: Properties) {
  const identity = useIdentity();
  const logout = useSubmission();
  if (codes !== null) {
    return (
      <StartPage title="Save your recovery codes">
        <section class="panel" aria-label="Save your recovery codes">
          <RecoveryCodes codes={codes} onDone={() => void identity.refresh().then(() => onCodes(null))} />
        </section>
      </StartPage>
    );
  }
  return (
    <StartPage title="Set up a second factor">
      <p>This mesh requires a code from your phone at each login, besides your password.</p>
      <ClockNotice />
      <section class="panel" aria-label="Set up a second factor">
        <SetupForm onDone={onCodes} />
      </section>
      <EmergencyStop />
      <p>
        <Button text="Log out" onClick={() => void logout.run(() => identity.logout())} />
      </p>
      <SubmissionError of={logout} what="Could not log out" />
    </StartPage>
  );
}

function EmergencyStop() {
  const client = useClient();
  const rules = useIdentity().principal.value?.rules ?? [];
  const [open, setOpen] = useState(false);
  const [stopped, setStopped] = useState<Awaited<ReturnType<typeof stopOutputs>> | null>(null);
  if (!rulesAllow(rules, { verb: "create", resource: "gpio-stops" })) return null;
  if (stopped !== null) {
    const { text, title } = stopResult(stopped);
    return (
      <>
        <p role="status">
          {title}. {text}
        </p>
        <UnprotectedDevices list={stopped} />
      </>
    );
  }
  return (
    <div>
      <Button text="Stop outputs" icon="stop" look="danger" onClick={() => setOpen(true)} />
      {open && (
        <FormDialog
          title="Stop all outputs?"
          action="Stop all outputs"
          busyText="Stopping…"
          danger
          onSubmit={() => stopOutputs(client, { node: null, reason: "" })}
          onDone={setStopped}
          onClose={() => setOpen(false)}
        >
          <p>
            All outputs of every node go to their safe state, and cannot be changed until the stop is cleared.
          </p>
        </FormDialog>
      )}
    </div>
  );
}
