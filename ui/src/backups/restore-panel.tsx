import {
  continueRestore,
  dismissRestore,
  getRestore,
  groupedSteps,
  nodesToReplace,
  type RestoreStatus,
} from "@pi-controller/backups/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { List, Panel } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import { Field } from "../forms/fields.tsx";
import { type DialogCallbacks, FormDialog, PasswordDialog } from "../forms/form.tsx";
import { useSession } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";

/** To check a password and read the largest backup on a slow card. */
const CONTINUE_CALL = { timeoutMs: 120_000 };

const HEADINGS = {
  running: "The restore is running. It goes on if you close this page.",
  incomplete: "The restore is not finished.",
  done: "The mesh is restored.",
} as const;

/** The progress and result of the mesh's restore, until an admin dismisses it. */
export function RestorePanel({ onDismissed }: { readonly onDismissed: () => void }) {
  const may = useMay();
  const { refreshes } = useSession();
  const loaded = usePolled((peer, call) => peer.call(getRestore, {}, call), String(refreshes.value));
  const [open, setOpen] = useState<"continue" | "dismiss" | null>(null);
  const close = () => setOpen(null);
  return (
    <Panel title="Restore" manual="guides/backups#restore-a-mesh">
      <LoadedContent loaded={loaded}>
        {({ remaining, remarks, state, needsKit }) => (
          <div class="stack restore">
            <p role="status">
              <b>{state === "waiting" ? nodesToReplace({ remaining, state }) : HEADINGS[state]}</b>
            </p>
            {state === "running" && !remaining.some((step) => step.state === "running") && (
              <p>Preparing the next step…</p>
            )}
            <RemainingSteps remaining={remaining} state={state} />
            {remarks.length > 0 && (
              <>
                <h3>Please note</h3>
                <List look="bullets" items={remarks} />
              </>
            )}
            {state !== "running" && (
              <div class="kit-buttons">
                {state !== "done" && may("update", "backups") && (
                  <Button text="Continue" look="primary" onClick={() => setOpen("continue")} />
                )}
                {may("delete", "backups") && <Button text="Dismiss" onClick={() => setOpen("dismiss")} />}
              </div>
            )}
            {open === "continue" && (
              <ContinueDialog needsKit={needsKit} onDone={loaded.reload} onClose={close} />
            )}
            {open === "dismiss" && (
              <DismissDialog isDone={state === "done"} onDone={onDismissed} onClose={close} />
            )}
          </div>
        )}
      </LoadedContent>
    </Panel>
  );
}

/** The lost nodes have a panel of their own. */
function RemainingSteps(status: Pick<RestoreStatus, "remaining" | "state">) {
  const { others, pending } = groupedSteps(status);
  return (
    <>
      {others.length > 0 && (
        <>
          <h3>Still to do</h3>
          <Steps steps={others} showsProblems={status.state !== "running"} />
        </>
      )}
      {pending.length > 0 && (
        <details>
          <summary>
            {pending.length === 1 ? "1 step is" : `${pending.length} steps are`} pending until then
          </summary>
          <Steps steps={pending} showsProblems />
        </details>
      )}
    </>
  );
}

interface StepsProperties {
  readonly steps: RestoreStatus["remaining"];
  /** False during a run, in which a step often fails once before what it needs is back. */
  readonly showsProblems: boolean;
}

function Steps({ showsProblems, steps }: StepsProperties) {
  const items = steps.map(({ id, problem, state, title }) => (
    <span key={id} aria-current={state === "running" ? "step" : undefined}>
      {state === "running" ? <b>{title}…</b> : title}
      {showsProblems && problem !== null && <small>{problem}</small>}
    </span>
  ));
  return <List look="bullets" items={items} />;
}

function ContinueDialog({ needsKit, ...dialog }: DialogCallbacks & Pick<RestoreStatus, "needsKit">) {
  const client = useClient();
  const [kitKey, setKitKey] = useState("");
  return (
    <PasswordDialog
      title="Continue the restore"
      action="Continue"
      busyText="Opening the backup…"
      disabled={needsKit && kitKey.trim() === ""}
      onSubmit={(password) =>
        client.call(continueRestore, { password, ...(needsKit && { kitKey }) }, CONTINUE_CALL)
      }
      {...dialog}
    >
      <p>The remaining steps are tried again, in your name. Anything that is already back stays as it is.</p>
      {needsKit && (
        <Field
          label="Emergency kit key"
          value={kitKey}
          onInput={setKitKey}
          code
          placeholder="AGE-SECRET-KEY-1…"
          name="kitKey"
        />
      )}
    </PasswordDialog>
  );
}

function DismissDialog({ isDone, ...dialog }: DialogCallbacks & { readonly isDone: boolean }) {
  const client = useClient();
  return (
    <FormDialog
      title={isDone ? "Dismiss the result?" : "Give up the rest of the restore?"}
      action="Dismiss"
      busyText="Dismissing…"
      danger={!isDone}
      onSubmit={() => client.call(dismissRestore, {})}
      {...dialog}
    >
      <p>
        {isDone
          ? "It is not shown again."
          : "Anything that is not restored yet then exists only in earlier backups, which expire as usual."}
      </p>
    </FormDialog>
  );
}
