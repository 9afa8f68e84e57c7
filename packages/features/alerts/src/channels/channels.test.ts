import { applyAll, restoreRequest, savedBy } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { describe, expect, it } from "vitest";
import { alertChannels, type ChannelSpec } from "../contract/index.ts";
import { meshWithChannel, SECRET_URL } from "../testing/alerts.fixture.ts";
import { toDestination } from "./destination.ts";

const holdersOf = (mesh: Awaited<ReturnType<typeof meshWithChannel>>) =>
  mesh
    .running()
    .filter(({ hasSecret }) => hasSecret)
    .map(({ name }) => name);

describeKind(alertChannels, async () => {
  const spec: ChannelSpec = {
    ...{ name: "tablet", kind: "ntfy", topics: ["nodes"], delaySeconds: 60, paused: false, to: [] },
    destination: { kind: "ntfy", url: SECRET_URL },
  };
  return {
    mesh: await meshWithChannel("ab"),
    specs: [spec, { ...spec, paused: true }, { ...spec, delaySeconds: 5 }],
  };
});

describe("a channel's secret", () => {
  it("is stored on three nodes, and never appears in a document or view", async () => {
    const mesh = await meshWithChannel("abcdef");
    expect(holdersOf(mesh)).toHaveLength(3);
    const shown = [mesh.node("a").replica.versions(), await mesh.view("a")];
    expect(JSON.stringify(shown)).not.toMatch(/example\.org|secret-topic/);
  });

  it("is erased by a holder that was down when the channel was deleted", async () => {
    const mesh = await meshWithChannel("abc");
    mesh.crash("c");
    await mesh.delete("b");
    await mesh.start("c");
    await mesh.minutes(5);
    expect(holdersOf(mesh)).toEqual([]);
    expect(mesh.pi("c").store.all()).toEqual([]);
  });

  it("is kept when options change, but replaced when the destination changes", async () => {
    const mesh = await meshWithChannel("abcd");
    await mesh.update("d", { delaySeconds: 5 });
    await mesh.minutes(1);
    expect(holdersOf(mesh)).toHaveLength(3);
    await mesh.update("d", { url: "https://ntfy.example.org/other" });
    await mesh.minutes(1);
    expect(holdersOf(mesh)).toEqual([]);
    const { delaySeconds, senders } = await mesh.view("a");
    expect([delaySeconds, senders.length]).toEqual([5, 3]);
  });

  it("is reported as unavailable when all nodes that have it are down", async () => {
    const mesh = await meshWithChannel("abcd");
    for (const name of holdersOf(mesh)) mesh.crash(name);
    const view = await mesh.view(mesh.running()[0]?.name ?? "");
    expect(view).toMatchObject({ state: "failing", problem: expect.stringMatching(/^None of the nodes/) });
  });
});

it("keeps a new destination against a later edit of the options on the other side of a split", async () => {
  const mesh = await meshWithChannel("ab");
  mesh.partition(["b"]);
  await mesh.update("a", { url: `${SECRET_URL}-2` });
  await mesh.minutes(1);
  await mesh.update("b", { delaySeconds: 5 });
  mesh.heal();
  await mesh.minutes(1);
  expect(mesh.pi("b").store.get("phone").destination).toMatchObject({ url: `${SECRET_URL}-2` });
});

it("carries a holder's channel over to a mesh with new keys, which opens no sealed copies", async () => {
  const mesh = await meshWithChannel("a");
  const [part = expect.unreachable()] = mesh.peer("a").features.alerts.backupParts ?? [];
  const saved = await savedBy(part);
  await mesh.delete("a");
  const request = restoreRequest({ calls: mesh.peer("a").dispatcher, context: mesh.caller() });
  await mesh.run(applyAll((await part.compare?.(saved, request))?.differences));
  expect(mesh.pi("a").store.get("phone").destination).toMatchObject({ url: SECRET_URL });
});

describe("a webhook for a service", () => {
  const slack = { kind: "webhook", url: "https://hooks.slack.com/services/T1/B1/key" } as const;

  it("shows its format on nodes that do not have its secret", async () => {
    const mesh = await meshWithChannel("abcd", slack);
    for (const name of "abcd") expect(await mesh.view(name)).toMatchObject({ format: "slack" });
  });

  it("gets the JSON format from an update that has a signing secret and no format", async () => {
    const mesh = await meshWithChannel("a", slack);
    await mesh.update("a", { url: slack.url, signingSecret: "a-signing-secret" });
    expect(await mesh.view("a")).toMatchObject({ format: "json" });
  });
});

describe("a destination", () => {
  const email = { host: "smtp.example.org", from: "pi@example.org", to: ["ada@example.org"] };

  it.each([
    ["ntfy", {}, "url is required"],
    ["ntfy", { url: "https://ntfy.example.org" }, "url must end in a topic"],
    ["ntfy", { url: SECRET_URL, host: "x" }, "host does not apply"],
    ["webhook", { url: "file:///etc/passwd" }, "url must be a URL that starts with"],
    ["webhook", { format: "discord" }, "url is required"],
    ["webhook", { url: SECRET_URL, chatId: "1" }, "chatId does not apply to the json format"],
    ["webhook", { format: "telegram", accessToken: "1:key" }, "chatId is required"],
    ["webhook", { format: "telegram", accessToken: "../key", chatId: 1 }, "accessToken must be a bot token"],
    ["webhook", { format: "gotify", url: SECRET_URL }, "accessToken is required"],
    ["webhook", { format: "pushover", accessToken: "key" }, "userKey is required"],
    ["email", { ...email, host: "smtp.example.org:465", port: 587 }, "port differs from the port in host"],
    ["email", { ...email, smtpUser: "ada" }, "smtpPassword is required"],
    ["email", { ...email, smtpUser: "ada", smtpPassword: "x", security: "none" }, "never sent unencrypted"],
  ] as const)("is rejected for %s with the fields %j", (kind, fields, message) => {
    expect(() => toDestination(kind, fields)).toThrow(message);
  });

  it.each([
    ["smtp.example.org:465", { host: "smtp.example.org", port: 465, security: "tls" }],
    ["[::1]:2525", { host: "::1", port: 2525 }],
    ["fd00::25", { host: "fd00::25", port: 587 }],
  ])("takes the SMTP server %s", (host, expected) => {
    expect(toDestination("email", { ...email, host })).toMatchObject(expected);
  });

  it.each([
    ["https://discord.com/api/webhooks/1/key?thread_id=2", "discord"],
    ["https://hooks.slack.com/services/T1/B1/key", "slack"],
    ["https://api.telegram.org/bot1:key/sendMessage?chat_id=-5", "telegram"],
    ["https://example.org/gotify/message?token=AKlM.cdefgh-j_k", "gotify"],
    ["https://api.pushover.net/1/messages.json?token=key&user=ada", "pushover"],
    ["https://discord.com.example.org/api/webhooks/1/key", undefined],
    ["https://example.org/message?token=mine", undefined],
  ])("recognises the format of %s, and keeps that URL", (url, format) => {
    expect(toDestination("webhook", { url })).toEqual({ kind: "webhook", url, format });
  });

  it("derives the default encryption from the port, and vice versa", () => {
    expect(toDestination("email", email)).toMatchObject({ port: 587, security: "starttls" });
    expect(toDestination("email", { ...email, port: 465 })).toMatchObject({ security: "tls" });
    expect(toDestination("email", { ...email, security: "tls" })).toMatchObject({ port: 465 });
  });
});

it("shows a display name on every node", async () => {
  const mesh = await meshWithChannel("ab", { displayName: "My phone" });
  await mesh.update("b", { paused: true });
  expect((await mesh.view("b")).displayName).toBe("My phone");
  await mesh.update("b", { displayName: null });
  expect((await mesh.view("b")).displayName).toBeUndefined();
});
