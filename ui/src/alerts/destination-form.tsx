import { type ChannelKind, DEFAULT_SMTP_PORTS } from "@pi-controller/alerts/contract";
import { Field, fieldsOf, PasswordField, SelectField } from "../forms/fields.tsx";
import type { DestinationDraft } from "./destination-draft.ts";

const securities = [
  ["starttls", "STARTTLS"],
  ["tls", "TLS"],
  ["none", "None, for a local relay"],
] as const;

interface Properties {
  readonly kind: ChannelKind;
  readonly draft: DestinationDraft;
  readonly onChange: (draft: DestinationDraft) => void;
}

/** The fields that say where a channel of this kind sends to. */
export function DestinationForm({ kind, draft, onChange }: Properties) {
  const field = fieldsOf(draft, onChange);
  if (kind === "ntfy") {
    return (
      <>
        <Field
          label="Topic URL"
          {...field("url")}
          placeholder="https://ntfy.sh/your-topic"
          hint="Subscribe to the same topic in the ntfy app. Anyone who knows a public topic can read it, so choose one that is hard to guess."
        />
        <PasswordField label="Access token (optional)" {...field("accessToken")} kind="new-password" />
      </>
    );
  }
  if (kind === "webhook") {
    return (
      <>
        <Field label="URL" {...field("url")} placeholder="https://example.org/hooks/pis" />
        <Field
          label="Signing secret"
          {...field("signingSecret")}
          code
          hint="Copy it to your receiver now; it is not shown again. Each request is signed with it (HMAC-SHA-256)."
        />
      </>
    );
  }
  return (
    <>
      <Field label="To" {...field("to")} inputMode="email" hint="Separate several addresses with commas." />
      <Field label="From" {...field("from")} inputMode="email" />
      <Field label="SMTP server" {...field("host")} placeholder="smtp.example.org" />
      <SelectField label="Encryption" {...field("security")} choices={securities} />
      <Field
        label="Port (optional)"
        {...field("port")}
        inputMode="numeric"
        placeholder={String(DEFAULT_SMTP_PORTS[draft.security])}
      />
      {draft.security !== "none" && (
        <>
          <Field label="SMTP user name" {...field("smtpUser")} />
          <PasswordField label="SMTP password" {...field("smtpPassword")} kind="new-password" />
        </>
      )}
    </>
  );
}
