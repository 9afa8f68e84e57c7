import "./second-factor.css";
import { beginSecondFactor, confirmSecondFactor } from "@pi-controller/access/contract";
import type { SecondFactorSetup } from "@pi-controller/schema";
import { useEffect, useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { QrCode } from "../../components/qr-code.tsx";
import { useClient, useIdentity } from "../../context.ts";
import { CodeField } from "../../forms/code-field.tsx";
import { ConfirmPassword } from "../../forms/fields.tsx";
import { saveText } from "../../forms/files.tsx";
import { CONFIRMED, Form } from "../../forms/form.tsx";
import { SubmissionError, useSubmission } from "../../forms/submission.tsx";

interface SetupProperties {
  readonly onDone: (recoveryCodes: readonly string[]) => void;
  /** Left out where the user has no choice. */
  readonly onCancel?: () => void;
}

/** Shows a new key, and turns the second factor on with its first code. */
export function SetupForm({ onCancel, onDone }: SetupProperties) {
  const client = useClient();
  const [setup, setSetup] = useState<SecondFactorSetup | null>(null);
  const [code, setCode] = useState("");
  const [password, setPassword] = useState("");
  // Not `useLoaded`, which loads again after a lost connection and would replace a key that was already scanned.
  const beginning = useSubmission();
  useEffect(
    () => void beginning.run(async () => setSetup(await client.call(beginSecondFactor, {}, CONFIRMED))),
    [],
  );
  const cancel = onCancel && <Button text="Cancel" onClick={onCancel} />;
  if (setup === null) {
    return (
      <>
        {beginning.error === null && <p role="status">Generating a key…</p>}
        <SubmissionError of={beginning} what="Could not generate a key" />
        <div class="actions">{cancel}</div>
      </>
    );
  }
  const { secret, uri } = setup;
  const confirm = async () =>
    onDone((await client.call(confirmSecondFactor, { secret, code, password }, CONFIRMED)).recoveryCodes);
  return (
    <Form
      action="Turn on"
      busyText="Turning on…"
      disabled={code === "" || password === ""}
      onSubmit={confirm}
      secondary={cancel}
    >
      <p>Scan this with an authenticator app, such as Aegis, Google Authenticator or 1Password.</p>
      <div class="totp-key">
        <QrCode label="The key, as a QR code" text={uri} />
        <p>
          Or <a href={uri}>open the app</a> on this device, or type the key:
          <br />
          <code>{secret.replaceAll(/.{4}(?=.)/g, "$& ")}</code>
        </p>
      </div>
      <ConfirmPassword value={password} onInput={setPassword} />
      <CodeField label="Code from the app" inputMode="numeric" value={code} onInput={setCode} />
      <p class="hint">This ends your other sessions. API tokens and client certificates keep working.</p>
    </Form>
  );
}

interface RecoveryCodesProperties {
  readonly codes: readonly string[];
  readonly onDone: () => void;
}

export function RecoveryCodes({ codes, onDone }: RecoveryCodesProperties) {
  const status = useIdentity().status.value;
  const owner = `${status?.principal?.userName}-${status?.meshName}`;
  return (
    <div class="stack">
      <p>
        Keep these recovery codes apart from your phone. Each logs you in once, together with your password.{" "}
        <b>They are not shown again.</b>
      </p>
      <ul class="recovery-codes" aria-label="Recovery codes">
        {codes.map((code) => (
          <li key={code}>
            <code>{code}</code>
          </li>
        ))}
      </ul>
      <div class="actions">
        <Button
          text="Download"
          onClick={() => saveText(`recovery-codes-${owner}.txt`, `${codes.join("\n")}\n`)}
        />
        <Button text="I have saved them" look="primary" onClick={onDone} />
      </div>
    </div>
  );
}
