import { STATUS_CODES } from "node:http";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { DeliveryError, type FailureKind } from "../queue/transport.ts";
import type { Service } from "./services.ts";

export interface HttpAnswer {
  readonly status: number;
  readonly retryAfter: string | undefined;
  /** Empty if it was too long. */
  readonly body: string;
}

const KINDS: Readonly<Record<number, FailureKind>> = {
  400: "refused",
  401: "denied",
  403: "unclear",
  406: "unclear",
  409: "unclear",
  413: "refused",
  415: "unclear",
  422: "refused",
  500: "unclear",
};
/** So that one odd answer cannot silence a channel for days. */
const MAX_RETRY_AFTER_MS = 3_600_000;
/** ntfy names no pause with a 429, and bans clients that keep trying. */
const DEFAULT_PAUSE_MS = 60_000;

/** Where Gotify, Telegram, Pushover and ntfy put their reasons. Any other body is shown whole. */
const reasonSchema = z.union([
  // A Telegram group gets a new id when it becomes a supergroup, which a change of its settings can cause.
  z
    .object({ parameters: z.object({ migrate_to_chat_id: z.int() }) })
    .transform(
      (body) => `the group has a new id, so set the chat id to ${body.parameters.migrate_to_chat_id}`,
    ),
  z.object({ errorDescription: z.string() }).transform((body) => body.errorDescription),
  z.object({ ok: z.literal(false), description: z.string() }).transform((body) => body.description),
  z.object({ errors: z.array(z.string()).min(1) }).transform((body) => body.errors.join("; ")),
  z.object({ http: z.int(), error: z.string() }).transform((body) => body.error),
  z.strictObject({ error: z.string() }).transform((body) => body.error),
]);

/** Telegram's, Slack's and Pushover's ways to report a failure whatever the status, with the status that they mean. */
const failureSchema = z.union([
  z
    .object({ ok: z.literal(false), error_code: z.int().min(400).default(400) })
    .transform((body) => body.error_code),
  z.object({ status: z.literal(0) }).transform(() => 400),
]);

/** In seconds, from Discord and Telegram. */
const pauseSchema = z.union([
  z.object({ retry_after: z.number() }).transform((body) => body.retry_after),
  z
    .object({ parameters: z.object({ retry_after: z.number() }) })
    .transform((body) => body.parameters.retry_after),
]);

export function isSuccess(status: number): boolean {
  return status >= 200 && status < 300;
}

/** @returns undefined if the answer acknowledges the message */
export function failureOf(answer: HttpAnswer, nowMs: number, service?: Service): DeliveryError | undefined {
  const json = parseJson(answer.body);
  const isWebPage = answer.body.startsWith("<");
  const status = isSuccess(answer.status) ? failureSchema.safeParse(json).data : answer.status;
  if (status === undefined) {
    // Such as the login page of a proxy, or the service's own web UI.
    return isWebPage
      ? new DeliveryError("temporary", "the server returned a web page, so check the URL")
      : undefined;
  }
  const answered = `the server returned ${status} ${STATUS_CODES[status] ?? ""}`.trim();
  const reason =
    status < 400
      ? "redirects are not followed, so enter the final URL"
      : (reasonSchema.safeParse(json).data ?? (isWebPage ? "" : answer.body));
  return new DeliveryError(
    [400, 404].includes(status) && service?.denial?.test(reason) ? "denied" : (KINDS[status] ?? "temporary"),
    reason === "" ? answered : `${answered}: ${reason}`,
    pauseMsOf(answer.retryAfter ?? "", json, nowMs) ?? (status === 429 ? DEFAULT_PAUSE_MS : undefined),
  );
}

/** @param retryAfter a number of seconds or a date (RFC 9110, section 10.2.3) */
function pauseMsOf(retryAfter: string, json: unknown, nowMs: number): number | undefined {
  const inHeader = /^[\d.]+$/.test(retryAfter) ? Number(retryAfter) * 1_000 : Date.parse(retryAfter) - nowMs;
  const inBody = (pauseSchema.safeParse(json).data ?? 0) * 1_000;
  const pauseMs = Math.max(inHeader || 0, inBody);
  return pauseMs > 0 ? Math.min(pauseMs, MAX_RETRY_AFTER_MS) : undefined;
}
