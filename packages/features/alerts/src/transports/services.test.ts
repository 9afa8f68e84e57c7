import { describe, expect, it } from "vitest";
import { type DestinationOf, type ServiceFormat, toDestination } from "../channels/destination.ts";
import type { DestinationFields, Severity } from "../contract/index.ts";
import { MAX_LINK_CHARACTERS } from "../queue/links.ts";
import { composeMessage, nextBatch, reduceMessage } from "../queue/message.ts";
import { newAlert } from "../sources/new-alert.ts";
import { withoutSecrets } from "./deliver.ts";
import { failureOf } from "./http-failure.ts";
import { SERVICES } from "./services.ts";
import { webhookPost } from "./webhook.ts";

const FIELDS: Readonly<Record<ServiceFormat, DestinationFields>> = {
  discord: { url: "https://discord.com/api/webhooks/1/a-secret-key?thread_id=2" },
  slack: { url: "https://hooks.slack.com/services/T1/B1/a-secret-key" },
  telegram: { accessToken: "123:a-secret-key", chatId: -5 },
  gotify: { url: "https://example.org/gotify/", accessToken: "a-secret-key" },
  pushover: { accessToken: "a-secret-key", userKey: "a-user-key" },
};
const destinationOf = (format: ServiceFormat) =>
  toDestination("webhook", { format, ...FIELDS[format] }) as DestinationOf<"webhook">;

const link = "https://192.0.2.7:8080/".padEnd(MAX_LINK_CHARACTERS, "x");

/** The first request for alerts with these texts. */
function post(format: ServiceFormat, texts: readonly string[], severity: Severity = "critical") {
  const alerts = texts.map((text, index) =>
    newAlert({ id: String(index), topic: "rules", severity, title: text, text, node: "node-id-a" }, 0),
  );
  const { limit } = SERVICES[format];
  const message = reduceMessage(composeMessage(nextBatch(alerts, limit), "kitchen", 5), "full", limit);
  const { body, headers, url } = webhookPost(destinationOf(format), { ...message, link }, 0);
  return { url: url.href, headers, body: JSON.parse(body) as Record<string, unknown> };
}

describe.each([
  ["discord", "content", 2_000],
  ["slack", "text", 4_000],
  ["telegram", "text", 4_096],
  ["pushover", "message", 1_024],
] as const)("%s", (format, field, max) => {
  it.each(["x", "*", "&", "水", "🔥"])("gets no more text than it accepts, made of %s", (character) => {
    for (const length of [30, 1_000]) {
      const text = String(post(format, Array<string>(50).fill(character.repeat(length))).body[field]);
      expect(Array.from(text).length).toBeLessThanOrEqual(max);
      expect(text.isWellFormed()).toBe(true);
    }
  });
});

it("escapes Discord's markup outside links, and turns mentions off", () => {
  const { body, url } = post("discord", ["# @everyone <@1> *a_b* https://example.org/a_b"]);
  expect(url).toMatch(/\?thread_id=2&wait=true$/);
  expect(body).toMatchObject({ allowed_mentions: { parse: [] } });
  expect(body["content"]).toContain("\\# @everyone \\<@1> \\*a\\_b\\* https://example.org/a_b");
});

it("escapes Slack's mentions, and turns markup off", () => {
  expect(post("slack", [`<!channel> & "x"`]).body).toMatchObject({
    text: expect.stringContaining(`&lt;!channel&gt; &amp; "x"`),
    mrkdwn: false,
  });
});

it("never cuts a text inside an escape sequence", () => {
  expect(post("slack", ["&".repeat(1_000)]).body["text"]).toMatch(/&amp;…\n\nhttps\S+$/);
  expect(post("discord", ["*".repeat(1_000)]).body["content"]).toMatch(/\\\*…\n\nhttps\S+$/);
});

it("sends Telegram plain text, with mentions as code", () => {
  const { body, url } = post("telegram", ["🔥 @ada <b>"]);
  expect(url).toBe("https://api.telegram.org/bot123:a-secret-key/sendMessage");
  expect(body).toMatchObject({ chat_id: "-5", entities: [{ type: "code", offset: 3, length: 4 }, {}] });
  expect(body).not.toHaveProperty("parse_mode");
});

it("sends Gotify's token in a header, below the server's path", () => {
  expect(post("gotify", ["Frost"])).toMatchObject({
    url: "https://example.org/gotify/message",
    headers: { "X-Gotify-Key": "a-secret-key" },
    body: { title: "Frost", priority: 8 },
  });
});

it("sends Pushover's keys in the body", () => {
  expect(post("pushover", ["Frost"], "info")).toMatchObject({
    url: "https://api.pushover.net/1/messages.json",
    body: { token: "a-secret-key", user: "a-user-key", title: "Frost", priority: -1 },
  });
});

it.each(Object.keys(FIELDS) as ServiceFormat[])("hides the token of %s in errors", (format) => {
  expect(withoutSecrets("a-secret-key is invalid", destinationOf(format))).toBe("[hidden] is invalid");
});

it.each([
  [
    "gotify",
    400,
    { error: "Bad Request", errorDescription: "too long" },
    { kind: "refused", message: /: too long$/ },
  ],
  ["discord", 400, { message: "Invalid Form Body", errors: { content: "long" } }, { message: /Body.*long/ }],
  ["gotify", 429, {}, { retryAfterMs: 60_000 }],
  ["discord", 429, { retry_after: 1.5 }, { kind: "temporary", retryAfterMs: 1_500 }],
  ["telegram", 200, { ok: false, error_code: 429, parameters: { retry_after: 7 } }, { retryAfterMs: 7_000 }],
  ["telegram", 400, { ok: false, description: "Bad Request: chat not found" }, { kind: "denied" }],
  ["telegram", 400, { ok: false, description: "Bad Request: message thread not found" }, { kind: "denied" }],
  ["telegram", 400, { ok: false, description: "Bad Request: message is too long" }, { kind: "refused" }],
  [
    "telegram",
    400,
    {
      ok: false,
      description: "Bad Request: group chat was upgraded",
      parameters: { migrate_to_chat_id: -1001234567890 },
    },
    { kind: "denied", message: /chat id to -1001234567890$/ },
  ],
  ["discord", 404, { message: "Unknown Webhook", code: 10_015 }, { kind: "denied" }],
  [
    "discord",
    400,
    { message: "Webhooks posted to forum channels must have a thread_name or thread_id" },
    { kind: "denied" },
  ],
  ["gotify", 400, { errorDescription: "appid is required" }, { kind: "denied" }],
  ["pushover", 400, { status: 0, errors: ["application token is invalid"] }, { kind: "denied" }],
  ["slack", 200, { ok: false, error: "no_text" }, { kind: "refused", message: /no_text/ }],
  ["gotify", 200, "<html>Log in</html>", { kind: "temporary", message: /web page/ }],
] as const)("reads the failure in %s's answer %i %j", (format, status, json, expected) => {
  const body = typeof json === "string" ? json : JSON.stringify(json);
  expect(failureOf({ status, body, retryAfter: undefined }, 0, SERVICES[format])).toMatchObject({
    ...expected,
    ...("message" in expected && { message: expect.stringMatching(expected.message) }),
  });
});

it.each([
  ["120", 120_000],
  ["Thu, 01 Jan 1970 00:01:00 GMT", 60_000],
  ["999999999", 3_600_000],
  ["soon", undefined],
])("reads Retry-After: %s", (retryAfter, expected) => {
  expect(failureOf({ status: 503, body: "", retryAfter }, 0)?.retryAfterMs).toBe(expected);
});

it.each<[ServiceFormat, object]>([
  ["discord", { content: expect.stringContaining(`\n\n${link}`) }],
  ["slack", { text: expect.stringContaining(`\n\n${link}`) }],
  ["telegram", { text: expect.stringContaining(`\n\n${link}`) }],
  ["gotify", { extras: { "client::notification": { click: { url: link } } } }],
  ["pushover", { url: link }],
])("gives %s the link even if the text is cut", (format, body) => {
  expect(post(format, ["*&".repeat(500)]).body).toMatchObject(body);
});
