import { createJoinToken } from "@pi-controller/access/contract";
import { getInstallation, installCommand } from "@pi-controller/provisioning/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { CopyField } from "../components/copy-field.tsx";
import { useClient } from "../context.ts";
import { ConfirmPassword } from "../forms/fields.tsx";
import { CONFIRMED, Form } from "../forms/form.tsx";
import { securityPath } from "../security/paths.ts";
import { JoinedNodes } from "./joined-nodes.tsx";
import type { MethodProperties } from "./method.ts";

interface Properties extends MethodProperties {
  /** Kept by the dialog, so that it survives switching to another method. */
  readonly command: string | null;
  readonly onCreated: (command: string) => void;
}

/** Creates a command that installs Pi-Controller from this node, with a join token for one use. */
export function OneLineInstall({ command, onCreated, onClose }: Properties) {
  const client = useClient();
  const [password, setPassword] = useState("");
  if (command !== null) return <Command command={command} onClose={onClose} />;
  const create = async () => {
    // Comes first, so that no token is left behind if other machines cannot reach this node.
    const installation = await client.call(getInstallation, {});
    const request = { label: "one-line install", uses: 1, expiresInHours: 24, password };
    const { token } = await client.call(createJoinToken, request, CONFIRMED);
    onCreated(installCommand(installation, token));
  };
  return (
    <Form
      action="Create command"
      busyText="Creating…"
      disabled={password === ""}
      onSubmit={create}
      secondary={<Button text="Close" onClick={onClose} />}
    >
      <p>
        Run one command on a Raspberry Pi with a 64-bit Raspberry Pi OS. It installs Pi-Controller from this
        node and joins the mesh. For many nodes, use a <a href={securityPath("join-tokens")}>join token</a>.
      </p>
      <ConfirmPassword value={password} onInput={setPassword} autoFocus />
    </Form>
  );
}

function Command({ command, onClose }: MethodProperties & { readonly command: string }) {
  return (
    <div class="stack">
      <p>Run this on the new Raspberry Pi. It works once, within 24 hours. Keep it secret until then.</p>
      <CopyField label="Command" text={command} />
      <JoinedNodes waiting="Waiting for the new node. You can close this dialog once you have copied the command." />
      <div class="actions">
        <Button text="Done" onClick={onClose} />
      </div>
    </div>
  );
}
