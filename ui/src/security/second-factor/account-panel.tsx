import { disableSecondFactor, getSecondFactor, renewRecoveryCodes } from "@pi-controller/access/contract";
import type { CodeConfirmation, SecondFactorStatus } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Problem } from "../../components/loaded-content.tsx";
import { Section } from "../../components/panel.tsx";
import { useClient, useIdentity } from "../../context.ts";
import { CodeField } from "../../forms/code-field.tsx";
import { CONFIRMED, PasswordDialog } from "../../forms/form.tsx";
import { useLoaded } from "../../session/session-context.ts";
import { RecoveryCodes, SetupForm } from "./setup.tsx";

/** Replacing a lost phone takes two: one to log in, and one to turn the factor off. */
const FEW_CODES = 3;

/** The user's own second factor. */
export function SecondFactorPanel() {
  const client = useClient();
  const identity = useIdentity();
  const loaded = useLoaded((peer, call) => peer.call(getSecondFactor, {}, call));
  const [dialog, setDialog] = useState<"set up" | "renew" | "turn off" | null>(null);
  const [codes, setCodes] = useState<readonly string[] | null>(null);
  const status = loaded.value;
  const close = () => setDialog(null);
  const changed = (recoveryCodes: readonly string[] | null) => {
    close();
    setCodes(recoveryCodes);
    loaded.reload();
  };
  const renew = async (confirmation: CodeConfirmation) =>
    changed((await client.call(renewRecoveryCodes, confirmation, CONFIRMED)).recoveryCodes);
  const turnOff = async (confirmation: CodeConfirmation) => {
    await client.call(disableSecondFactor, confirmation, CONFIRMED);
    changed(null);
    await identity.refresh();
  };
  const actions =
    status?.enabledAt === null ? (
      <Button text="Set up" look="primary" onClick={() => setDialog("set up")} />
    ) : (
      <div class="title-actions">
        <Button text="New recovery codes" onClick={() => setDialog("renew")} />
        <Button text="Turn off" look="danger" onClick={() => setDialog("turn off")} />
      </div>
    );
  return (
    <Section
      title="Second factor"
      manual="guides/users#add-a-second-factor"
      lead="A code from an app on your phone, so that your password alone is not enough to log in."
      actions={status !== null && actions}
    >
      <Problem text={loaded.error?.message} />
      {status !== null && <State status={status} />}
      {dialog === "set up" && (
        <Dialog title="Set up a second factor" onClose={close}>
          <SetupForm onDone={changed} onCancel={close} />
        </Dialog>
      )}
      {dialog === "renew" && (
        <CodeDialog title="Replace your recovery codes?" action="Replace" onSubmit={renew} onClose={close}>
          Your current recovery codes stop working.
        </CodeDialog>
      )}
      {dialog === "turn off" && (
        <CodeDialog title="Turn off your second factor?" action="Turn off" onSubmit={turnOff} onClose={close}>
          {status?.isRequired
            ? "This mesh requires one, so you will be asked to set up another at once."
            : "Your password will be enough to log in."}
        </CodeDialog>
      )}
      {codes !== null && (
        <Dialog title="Save your recovery codes" onClose={() => setCodes(null)} guarded>
          <RecoveryCodes codes={codes} onDone={() => setCodes(null)} />
        </Dialog>
      )}
    </Section>
  );
}

function State({ status: { enabledAt, recoveryCodesLeft } }: { readonly status: SecondFactorStatus }) {
  if (enabledAt === null) return <p>Your second factor is off.</p>;
  return (
    <p>
      Your second factor is on. Recovery codes left: {recoveryCodesLeft}.{" "}
      {recoveryCodesLeft <= FEW_CODES && <b>Get new ones before you run out.</b>}
    </p>
  );
}

interface CodeDialogProperties {
  readonly title: string;
  readonly action: string;
  readonly onSubmit: (confirmation: CodeConfirmation) => Promise<void>;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

function CodeDialog({ children, onSubmit, ...dialog }: CodeDialogProperties) {
  const [code, setCode] = useState("");
  return (
    <PasswordDialog
      {...dialog}
      busyText="Checking…"
      disabled={code === ""}
      onSubmit={(password) => onSubmit({ code, password })}
    >
      <p>{children}</p>
      <CodeField
        hint="From your authenticator app, or a recovery code."
        value={code}
        onInput={setCode}
        autoFocus
      />
    </PasswordDialog>
  );
}
