import { type DestinationFields, formatOfUrl } from "@pi-controller/alerts/contract";
import { filledIn } from "../forms/filled-in.ts";
import type { Service } from "./labels.ts";

/** The form values of a destination. */
export interface DestinationDraft {
  readonly url: string;
  readonly accessToken: string;
  readonly chatId: string;
  readonly userKey: string;
  readonly signingSecret: string;
  readonly host: string;
  readonly port: string;
  readonly security: NonNullable<DestinationFields["security"]>;
  readonly smtpUser: string;
  readonly smtpPassword: string;
  readonly from: string;
  readonly to: string;
}

/** The draft starts with a random signing secret. */
export function newDestinationDraft(to: readonly string[]): DestinationDraft {
  const bytes = crypto.getRandomValues(new Uint8Array(20));
  return {
    url: "",
    accessToken: "",
    chatId: "",
    userKey: "",
    signingSecret: Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(""),
    host: "",
    port: "",
    security: "starttls",
    smtpUser: "",
    smtpPassword: "",
    from: "",
    to: to.join(", "),
  };
}

/** The fields that apply to the service. Required ones stay in even if empty, so that each gets its own error. */
export function destinationOf(service: Service, draft: DestinationDraft): DestinationFields {
  const [url, accessToken] = [draft.url.trim(), draft.accessToken.trim()];
  switch (service) {
    case "ntfy":
      return { url, ...filledIn({ accessToken }) };
    case "webhook":
      return { url, format: formatOfUrl(url), ...filledIn({ signingSecret: draft.signingSecret }) };
    case "discord":
    case "slack":
      return { format: service, url };
    case "telegram":
      return { format: service, accessToken, chatId: draft.chatId.trim() };
    case "gotify":
      return { format: service, url, ...filledIn({ accessToken }) };
    case "pushover":
      return { format: service, accessToken, userKey: draft.userKey.trim() };
    case "email":
      return emailOf(draft);
  }
}

function emailOf(draft: DestinationDraft): DestinationFields {
  return {
    host: draft.host.trim(),
    security: draft.security,
    ...(draft.port.trim() === "" ? {} : { port: Number(draft.port) }),
    ...(draft.security === "none"
      ? {}
      : filledIn({ smtpUser: draft.smtpUser.trim(), smtpPassword: draft.smtpPassword })),
    from: draft.from.trim(),
    to: draft.to.split(/[\s,;]+/).filter((address) => address !== ""),
  };
}
