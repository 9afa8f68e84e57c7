import { encodeJson } from "@pi-controller/mesh";
import { rendezvousOrder } from "@pi-controller/runtime";
import { describe, expect, it, vi } from "vitest";
import { alertsBackupPart } from "../backup-part.ts";
import type { ChannelUpdate } from "../contract/index.ts";
import { channelsCollection, holdingsCollection } from "../records.ts";
import { meshWithChannel, SECRET_URL } from "../testing/alerts.fixture.ts";
import { recordDigest } from "./channel-store.ts";
import { toDestination } from "./destination.ts";

const holdersOf = (mesh: Awaited<ReturnType<typeof meshWithChannel>>) =>
  mesh
    .running()
    .filter(({ hasSecret }) => hasSecret)
    .map(({ name }) => name);

describe("a channel's secret", () => {
  it("is stored on three nodes, and never appears in a document or view", async () => {
    const mesh = await meshWithChannel("abcdef");
    expect(holdersOf(mesh)).toHaveLength(3);
    const shown = [
      mesh.node("a").documents.mesh.collection(channelsCollection).all(),
      await mesh.run(mesh.pi("a").alerting.views.channels()),
    ];
    expect(JSON.stringify(shown)).not.toMatch(/example\.org|secret-topic/);
  });

  it("is copied to new and replacement nodes, even after the signature has lapsed", async () => {
    const mesh = await meshWithChannel("a");
    for (const name of "bc") await mesh.add(name);
    await mesh.minutes(1);
    expect(holdersOf(mesh)).toEqual(["a", "b", "c"]);

    await mesh.remove("a");
    await mesh.add("d");
    await mesh.minutes(1);
    expect(holdersOf(mesh)).toEqual(["b", "c", "d"]);
  });

  it("is erased by a holder that was down when the channel was deleted", async () => {
    const mesh = await meshWithChannel("abc");
    mesh.crash("c");
    await mesh.delete("b");
    await mesh.start("c");
    await mesh.minutes(5);
    expect(holdersOf(mesh)).toEqual([]);
    expect(await mesh.pi("c").alerting.views.channels()).toEqual([]);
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

  it("is not erased when another member only claims to have a copy", async () => {
    const mesh = await meshWithChannel("abcd");
    const { record } = mesh.pi("a").alerting.store.get("phone");
    const order = rendezvousOrder(
      "alerts\0",
      mesh.running().map(({ id }) => id),
    ).map((id) => mesh.pi(id));
    const [liar = mesh.pi("none"), ...others] = order;
    const secret = mesh.pi("a").alerting.store.get("phone").secret;
    await mesh.run(liar.alerting.stop());
    await mesh
      .node(liar.name)
      .documents.own.collection(holdingsCollection)
      .put(record.secretDigest, { secretDigest: record.secretDigest });
    liar.falseAnswer = encodeJson({ digest: recordDigest(record), proof: record.secretDigest });
    for (const { alerting } of others) await alerting.store.settings.keep(record, secret);
    await mesh.minutes(1);
    expect(others.map(({ hasSecret }) => hasSecret)).toEqual([true, true, true]);

    await liar.channelsFile.set("phone", { record, secret });
    liar.falseAnswer = undefined;
    mesh.crash(liar.name);
    await mesh.start(liar.name);
    await mesh.minutes(1);
    expect(others.map(({ hasSecret }) => hasSecret)).toEqual([true, true, false]);
  });

  it("is reported as unavailable when all nodes that have it are down", async () => {
    const mesh = await meshWithChannel("abcd");
    for (const name of holdersOf(mesh)) mesh.crash(name);
    const views = await mesh.running()[0]?.alerting.views.channels();
    expect(views).toMatchObject([{ state: "failing", problem: expect.stringMatching(/^None of the nodes/) }]);
  });
});

it("reverts an unsigned change or removal of a channel's record", async () => {
  const mesh = await meshWithChannel("abc");
  const records = mesh.node("a").documents.mesh.collection(channelsCollection);
  const { record } = mesh.pi("a").alerting.store.get("phone");
  await records.put("phone", { ...record, version: 9, verb: "delete" });
  await mesh.minutes(1);
  expect(holdersOf(mesh)).toHaveLength(3);
  await records.delete("phone");
  await mesh.minutes(1);
  expect(records.get("phone")).toEqual(record);
});

it("keeps a channel's secret when its signature is renewed", async () => {
  const mesh = await meshWithChannel("abc");
  const list = (name: string) => mesh.pi(name).alerting.store.settings.records.list();
  mesh.users.removeAsStolen("ada");
  const [lapsed] = await list("b");
  expect(lapsed).toMatchObject({ description: "Alert channel phone (ntfy)", problem: "user-removed" });
  await lapsed?.renew(mesh.caller({ user: "bea" }));
  await mesh.minutes(1);
  expect(await list("c")).toMatchObject([{ problem: undefined }]);
  expect(holdersOf(mesh)).toHaveLength(3);
});

it("restores a deleted channel from a backup, without showing its destination", async () => {
  const mesh = await meshWithChannel("a");
  const { alerting } = mesh.pi("a");
  const part = alertsBackupPart({ load: async () => alerting, loadIfUsed: async () => alerting }, vi.fn());
  const saved = part.schema.parse(JSON.parse(JSON.stringify(await part.save())));
  const call = vi.fn(async (_procedure: unknown, input: Parameters<typeof mesh.create>[1]) =>
    mesh.create("a", input),
  );
  const compare = async () => (await part.compare?.(saved, { calls: { call } } as never))?.differences ?? [];
  expect(await compare()).toEqual([]);

  await mesh.update("a", { url: "https://ntfy.example.org/other" });
  expect(await compare()).toMatchObject([{ change: "different destination" }]);
  await mesh.delete("a");
  for (const difference of await compare()) if ("apply" in difference) await difference.apply();
  expect(alerting.store.get("phone").secret?.destination).toMatchObject({ url: SECRET_URL });
});

it("restores a channel that a node without its secret has backed up", async () => {
  const mesh = await meshWithChannel("abcd");
  const partAt = (name: string) => {
    const { alerting } = mesh.pi(name);
    return alertsBackupPart({ load: async () => alerting, loadIfUsed: async () => alerting }, vi.fn());
  };
  const holders = holdersOf(mesh);
  const part = partAt(["a", "b", "c", "d"].find((name) => !holders.includes(name)) ?? "");
  const saved = part.schema.parse(await part.save());
  expect(JSON.stringify(saved)).not.toContain(SECRET_URL);
  const held = (await partAt(holders[0] ?? "").secrets?.held()) ?? [];
  const secrets = held.map(({ content, digest }) => ({
    digest,
    content: Buffer.from(content).toString("base64"),
  }));
  await mesh.delete("a");
  await mesh.minutes(1);
  const call = vi.fn();
  const comparison = await part.compare?.(saved, { calls: { call }, secrets } as never);
  for (const difference of comparison?.differences ?? []) if ("apply" in difference) await difference.apply();
  expect(call.mock.calls[0]?.[1]).toMatchObject({ name: "phone", url: SECRET_URL });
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
    expect(mesh.pi("a").channelsFile.get("phone")?.secret).toBeDefined();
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

it.each<Omit<ChannelUpdate, "name">>([{ displayName: "Mobile" }, { topics: ["nodes", "security"] }])(
  "gives a channel a new revision for %j",
  async (change) => {
    const mesh = await meshWithChannel("a", { topics: ["nodes"] });
    const revision = () => mesh.pi("a").alerting.store.settings.records.revisionOf("phone");
    await mesh.update("a", {});
    const before = revision();
    await mesh.update("a", change);
    expect(revision()).not.toBe(before);
  },
);
