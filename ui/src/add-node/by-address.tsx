import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Field, useDraft } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { Form } from "../forms/form.tsx";
import { LabelEditor, type LabelRow, labelsOf, repeatedKeys } from "../forms/label-editor.tsx";
import { NameField } from "../forms/name-field.tsx";
import type { MethodProperties } from "./method.ts";
import { useRegister } from "./use-register.ts";

/** Registers a machine by its address. If a node of this mesh runs there, the peer connects to it. */
export function ByAddress({ onClose }: MethodProperties) {
  const register = useRegister(onClose);
  const [draft, field] = useDraft({ address: "", name: "", macAddress: "" });
  const [rows, setRows] = useState<readonly LabelRow[]>([]);
  const submit = () => {
    const labels = labelsOf(rows);
    const macAddress = draft.macAddress.trim().toLowerCase().replaceAll("-", ":");
    return register({
      address: draft.address.trim(),
      ...filledIn({ name: draft.name.trim(), macAddress }),
      ...(Object.keys(labels).length === 0 ? {} : { labels }),
    });
  };
  return (
    <Form
      action="Register"
      busyText="Registering…"
      disabled={repeatedKeys(rows).length > 0}
      onSubmit={submit}
      secondary={<Button text="Close" onClick={onClose} />}
    >
      <p>Add a machine to the list. You can then install Pi-Controller over SSH from its page.</p>
      <Field
        label="Address"
        {...field("address")}
        placeholder="192.168.1.20"
        hint="Host name, IP address or multiaddr. If a node of this mesh already runs there, this node connects to it."
      />
      <NameField label="Name (optional)" {...field("name")} placeholder="pi-kitchen" />
      <Field label="MAC address (optional)" {...field("macAddress")} placeholder="dc:a6:32:01:02:03" />
      <LabelEditor rows={rows} onChange={setRows} />
    </Form>
  );
}
