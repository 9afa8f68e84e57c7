import {
  DEFAULT_MAX_LINE_BYTES,
  type ForwardingSettings,
  priorities,
  setForwarding,
  syslogPort,
} from "@pi-controller/logs/contract";
import { parseInput } from "@pi-controller/schema";
import { useClient } from "../context.ts";
import { ALL, choicesOf, Field, MultilineField, SelectField, useDraft } from "../forms/fields.tsx";
import { filledIn, numberIn } from "../forms/filled-in.ts";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { useRevisedSave } from "../forms/revision.tsx";

const transports = choicesOf({ tls: "TLS", tcp: "TCP, not encrypted" });
const framings = choicesOf({ "octet-counting": "Octet counting", newline: "One message per line" });
const priorityChoices = [
  ALL,
  ...priorities.toReversed().map((name) => [name, `${name} and more severe`] as const),
];

interface Properties extends DialogCallbacks {
  readonly settings: ForwardingSettings | null;
  readonly revision: string | null;
}

export function ForwardingDialog({ settings, revision, ...callbacks }: Properties) {
  const client = useClient();
  const revised = useRevisedSave(revision);
  const [draft, field] = useDraft({
    host: settings?.host ?? "",
    port: String(settings?.port ?? ""),
    transport: settings?.transport ?? "tls",
    ca: settings?.ca ?? "",
    framing: settings?.framing ?? "octet-counting",
    maxLineBytes: String(settings?.maxLineBytes ?? ""),
    priority: settings?.priority ?? "",
    units: settings?.units?.join(", ") ?? "",
  });
  const { priority, transport } = draft;
  const save = async () => {
    const units = draft.units.split(/[\s,]+/).filter(Boolean);
    const input = filledIn({
      host: draft.host.trim(),
      port: numberIn(draft.port.trim()),
      transport,
      ca: transport === "tls" ? draft.ca.trim() : "",
      framing: draft.framing,
      maxLineBytes: numberIn(draft.maxLineBytes.trim()),
      priority,
      units: units.length > 0 ? units : null,
    });
    const wanted = parseInput(setForwarding.input, input, "settings");
    return revised((options) => client.call(setForwarding, wanted, options));
  };
  return (
    <FormDialog
      title="Forward logs"
      manual="guides/logs#forwarding-to-syslog"
      action="Save"
      busyText="Saving…"
      disabled={draft.host.trim() === ""}
      onSubmit={save}
      {...callbacks}
    >
      <Field
        label="Server"
        hint="Its name or IP address. It receives whatever programs log, secrets included"
        autoFocus
        {...field("host")}
      />
      <SelectField label="Transport" choices={transports} {...field("transport")} />
      <Field
        label="Port"
        inputMode="numeric"
        placeholder={String(syslogPort({ transport }))}
        {...field("port")}
      />
      {transport === "tls" && (
        <MultilineField
          label="CA certificate"
          hint="Leave it empty if a public CA signed the server’s certificate"
          placeholder="-----BEGIN CERTIFICATE-----"
          {...field("ca")}
        />
      )}
      <SelectField label="Priority" choices={priorityChoices} {...field("priority")} />
      <Field label="Units" hint="Such as ssh, kernel. Leave it empty for all" {...field("units")} />
      <SelectField
        label="Framing"
        hint="Try the other one if the server stores nothing"
        choices={framings}
        {...field("framing")}
      />
      <Field
        label="Longest line in bytes"
        inputMode="numeric"
        placeholder={String(DEFAULT_MAX_LINE_BYTES)}
        {...field("maxLineBytes")}
      />
    </FormDialog>
  );
}
