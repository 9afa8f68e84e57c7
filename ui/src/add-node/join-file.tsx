import { createJoinFile, JOIN_FILE_NAME } from "@pi-controller/provisioning/contract";
import { fieldError, joinTokenRequestSchema, parseInput } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { useClient } from "../context.ts";
import { ConfirmPassword, Field, useDraft } from "../forms/fields.tsx";
import { saveText } from "../forms/files.tsx";
import { CONFIRMED, Form } from "../forms/form.tsx";
import { LabelEditor, type LabelRow, labelsOf, repeatedKeys } from "../forms/label-editor.tsx";
import { JoinedNodes } from "./joined-nodes.tsx";
import type { MethodProperties } from "./method.ts";

/** A token can certify the nodes that join with it for two weeks at most, so a longer life would leave late ones without a certificate. */
const VALID_HOURS = 7 * 24;

interface Properties extends MethodProperties {
  /** Kept by the dialog, so that it survives switching to another method. */
  readonly file: string | null;
  readonly onCreated: (file: string) => void;
}

/** Downloads the file with which Pis join from a card with stock Raspberry Pi OS. */
export function JoinFile({ file, onCreated, onClose }: Properties) {
  const client = useClient();
  const [password, setPassword] = useState("");
  const [{ uses }, field] = useDraft({ uses: "1" });
  const [rows, setRows] = useState<readonly LabelRow[]>([]);
  if (file !== null) return <Steps file={file} onClose={onClose} />;
  const create = async () => {
    if (repeatedKeys(rows).length > 0) throw fieldError("Invalid join file", "labels", "use each key once");
    const request = { labels: labelsOf(rows), expiresInHours: VALID_HOURS, uses: Number(uses), password };
    const input = parseInput(joinTokenRequestSchema, request, "join file");
    const text = await client.call(createJoinFile, input, CONFIRMED);
    saveText(JOIN_FILE_NAME, text);
    onCreated(text);
  };
  return (
    <Form
      action="Download file"
      busyText="Creating…"
      disabled={password === ""}
      onSubmit={create}
      secondary={<Button text="Close" onClick={onClose} />}
    >
      <p>
        Flash Raspberry Pi OS, copy one file to the card, and plug the Pi in. It gets Pi-Controller from your
        other nodes and joins, without the internet or SSH.
      </p>
      <Field
        label="Number of Pis"
        {...field("uses")}
        inputMode="numeric"
        hint="They all use the same file."
      />
      <LabelEditor legend="Labels for these Pis" rows={rows} onChange={setRows} />
      <ConfirmPassword value={password} onInput={setPassword} />
    </Form>
  );
}

function Steps({ file, onClose }: MethodProperties & { readonly file: string }) {
  return (
    <div class="stack">
      <ol class="steps">
        <li>
          With Raspberry Pi Imager 2, write Raspberry Pi OS Lite (64-bit) to a card. Enter a host name, a user
          and your Wi-Fi.
        </li>
        <li>
          Insert the card again, and copy the file to its drive <b>bootfs</b>. The name must be exactly{" "}
          <code>{JOIN_FILE_NAME}</code>.
        </li>
        <li>
          Start the Pi. If it has not joined after ten minutes, read <code>pi-controller-errors.txt</code> on
          the card.
        </li>
      </ol>
      <p>The file works for a week. Keep it secret: anyone who has it can join your mesh.</p>
      <JoinedNodes waiting="Waiting for new nodes. You can close this dialog." />
      <div class="actions">
        <Button text="Download again" onClick={() => saveText(JOIN_FILE_NAME, file)} />
        <Button text="Done" look="primary" autoFocus onClick={onClose} />
      </div>
    </div>
  );
}
