import type { ChannelKind, DestinationFields } from "@pi-controller/alerts/contract";
import { filledIn } from "../forms/filled-in.ts";

/** The form values of a destination. */
export interface DestinationDraft {
  readonly url: string;
  readonly accessToken: string;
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

/** The fields that apply to the kind. Required ones stay in even if empty, so that each gets its own error. */
export function destinationOf(kind: ChannelKind, draft: DestinationDraft): DestinationFields {
  const url = draft.url.trim();
  if (kind === "ntfy") return { url, ...filledIn({ accessToken: draft.accessToken.trim() }) };
  if (kind === "webhook") return { url, signingSecret: draft.signingSecret };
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
