import { DEFAULT_SMTP_PORTS } from "@pi-controller/alerts/contract";
import { Field, fieldsOf, PasswordField, SelectField } from "../forms/fields.tsx";
import type { DestinationDraft } from "./destination-draft.ts";
import type { Service } from "./labels.ts";

const securities = [
  ["starttls", "STARTTLS"],
  ["tls", "TLS"],
  ["none", "None, for a local relay"],
] as const;

const webhookHints = {
  discord: "In Discord, edit the channel and choose Integrations, Webhooks, New Webhook.",
  slack: "Create a Slack app, and add an incoming webhook to it.",
} as const;

interface Properties {
  readonly service: Service;
  readonly draft: DestinationDraft;
  readonly onChange: (draft: DestinationDraft) => void;
}

/** The fields that say where a channel for this service sends to. */
export function DestinationForm({ service, draft, onChange }: Properties) {
  const field = fieldsOf(draft, onChange);
  if (service === "email") return <EmailFields draft={draft} onChange={onChange} />;
  if (service === "ntfy") {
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
  if (service === "discord" || service === "slack") {
    return <Field label="Webhook URL" {...field("url")} hint={webhookHints[service]} />;
  }
  if (service === "telegram") {
    return (
      <>
        <PasswordField
          label="Bot token"
          {...field("accessToken")}
          kind="new-password"
          hint="@BotFather gives you one."
        />
        <Field
          label="Chat ID"
          {...field("chatId")}
          hint="Write to the bot first, or add it to the group. A group’s ID starts with a minus."
        />
      </>
    );
  }
  if (service === "gotify") {
    return (
      <>
        <Field label="Server URL" {...field("url")} placeholder="https://gotify.example.org" />
        <PasswordField label="Application token" {...field("accessToken")} kind="new-password" />
      </>
    );
  }
  if (service === "pushover") {
    return (
      <>
        <PasswordField label="Application token" {...field("accessToken")} kind="new-password" />
        <PasswordField label="User key" {...field("userKey")} kind="new-password" />
      </>
    );
  }
  return (
    <>
      <Field label="URL" {...field("url")} placeholder="https://example.org/hooks/pis" />
      <Field
        label="Signing secret (optional)"
        {...field("signingSecret")}
        code
        hint="Copy it to your receiver now; it is not shown again. Each request is signed with it (HMAC-SHA-256)."
      />
    </>
  );
}

function EmailFields({ draft, onChange }: Omit<Properties, "service">) {
  const field = fieldsOf(draft, onChange);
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
          <PasswordField
            label="SMTP password"
            {...field("smtpPassword")}
            kind="new-password"
            hint="Gmail, iCloud and others need an app password."
          />
        </>
      )}
    </>
  );
}
