import {
  catchUpText,
  disableCatchUp,
  enableCatchUp,
  type UpgradeList,
} from "@pi-controller/upgrades/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { useClient, useMay } from "../context.ts";
import { CONFIRMED, PasswordDialog } from "../forms/form.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { useSession } from "../session/session-context.ts";

interface Properties {
  readonly list: UpgradeList;
  readonly onChange: () => void;
}

/** Whether older nodes upgrade by themselves, with a button to change that. */
export function CatchUpSection({ list, onChange }: Properties) {
  const client = useClient();
  const { lost } = useSession();
  const mayChange = useMay()("create", "upgrades");
  const removal = useSubmission(onChange);
  const [isOpen, setOpen] = useState(false);
  const isOn = list.catchUp !== undefined;
  const turnOff = () => void removal.run(() => client.call(disableCatchUp, {}));
  return (
    <>
      <h3>Catching up</h3>
      <p class={isOn ? undefined : "muted"}>
        {catchUpText(list) ?? "A node that is new, or was off during an upgrade, keeps its version."}
      </p>
      <SubmissionError of={removal} />
      {mayChange && (
        <div class="toolbar">
          <Button
            text={isOn ? "Stop catching up" : "Let nodes catch up…"}
            disabled={removal.busy || lost.value}
            onClick={isOn ? turnOff : () => setOpen(true)}
          />
        </div>
      )}
      {isOpen && (
        <PasswordDialog
          title="Let nodes catch up"
          action="Turn on"
          busyText="Saving…"
          onSubmit={(password) => client.call(enableCatchUp, { password }, CONFIRMED)}
          onDone={onChange}
          onClose={() => setOpen(false)}
        >
          <p>
            Older nodes install the version that most nodes run, a few minutes after they start, and while
            nobody is watching. A node on which it fails rolls back. Each later upgrade of all nodes raises
            that version.
          </p>
        </PasswordDialog>
      )}
    </>
  );
}
