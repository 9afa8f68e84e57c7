import { encodeJson } from "@pi-controller/mesh";
import { rendezvousOrder } from "@pi-controller/runtime";
import { describe, expect, it, vi } from "vitest";
import { alertsBackupPart } from "../backup-part.ts";
import { channelsCollection, holdingsCollection } from "../records.ts";
import { asAda, SECRET_URL, TestMesh } from "../testing/mesh.fixture.ts";
import { recordDigest } from "./channel-store.ts";
import { toDestination } from "./destination.ts";

const holdersOf = (mesh: TestMesh) =>
  mesh.members.filter(({ hasSecret }) => hasSecret).map(({ name }) => name);

describe("a channel's secret", () => {
  it("is stored on three nodes, and never appears in a document or view", async () => {
    const mesh = await TestMesh.withChannel("abcdef");
    expect(holdersOf(mesh)).toHaveLength(3);
    const shown = [
      mesh.collection("mesh", channelsCollection).all(),
      await mesh.node("a").alerting.views.channels(),
    ];
    expect(JSON.stringify(shown)).not.toMatch(/example\.org|secret-topic/);
  });

  it("is copied to new and replacement nodes, even after the signature has lapsed", async () => {
    const mesh = await TestMesh.withChannel("a");
    for (const name of "bc") await mesh.add(name);
    await mesh.minutes(1);
    expect(holdersOf(mesh)).toEqual(["a", "b", "c"]);

    await mesh.members.shift()?.kill();
    mesh.areSignaturesValid = false;
    await mesh.add("d");
    await mesh.minutes(1);
    expect(holdersOf(mesh)).toEqual(["b", "c", "d"]);
  });

  it("is erased by a holder that was down when the channel was deleted", async () => {
    const mesh = await TestMesh.withChannel("abc");
    await mesh.node("c").kill();
    await mesh.node("b").alerting.editor.delete("phone", asAda);
    await mesh.start(mesh.node("c"));
    await mesh.minutes(5);
    expect(holdersOf(mesh)).toEqual([]);
    expect(await mesh.node("c").alerting.views.channels()).toEqual([]);
  });

  it("is kept when options change, but replaced when the destination changes", async () => {
    const mesh = await TestMesh.withChannel("abcd");
    await mesh.node("d").alerting.editor.update({ name: "phone", delaySeconds: 5 }, asAda);
    await mesh.minutes(1);
    expect(holdersOf(mesh)).toHaveLength(3);
    await mesh
      .node("d")
      .alerting.editor.update({ name: "phone", url: "https://ntfy.example.org/other" }, asAda);
    await mesh.minutes(1);
    expect(holdersOf(mesh)).toEqual([]);
    const { delaySeconds, senders } = await mesh.node("a").alerting.views.channel("phone");
    expect([delaySeconds, senders.length]).toEqual([5, 3]);
  });

  it("is not erased when another member only claims to have a copy", async () => {
    const mesh = await TestMesh.withChannel("abcd");
    const { record } = mesh.node("a").alerting.store.get("phone");
    const order = rendezvousOrder(
      "alerts\0",
      mesh.members.map(({ id }) => id),
    ).map((id) => mesh.node(id));
    const [liar = mesh.node("none"), ...others] = order;
    const secret = mesh.node("a").alerting.store.get("phone").secret;
    await liar.kill();
    await mesh
      .collection(liar.id, holdingsCollection)
      .put(record.secretDigest, { secretDigest: record.secretDigest });
    const claim = { digest: recordDigest(record), proof: record.secretDigest };
    liar.running = { answer: async () => encodeJson(claim) } as never;
    for (const { alerting } of others) await alerting.store.store(record, secret);
    await mesh.minutes(1);
    expect(others.map(({ hasSecret }) => hasSecret)).toEqual([true, true, true]);

    await liar.channelsFile.set("phone", { record, secret });
    await mesh.start(liar);
    await mesh.minutes(1);
    expect(others.map(({ hasSecret }) => hasSecret)).toEqual([true, true, false]);
  });

  it("is reported as unavailable when all nodes that have it are down", async () => {
    const mesh = await TestMesh.withChannel("abcd");
    for (const name of holdersOf(mesh)) await mesh.node(name).kill();
    const views = await mesh.members.find(({ running }) => running)?.alerting.views.channels();
    expect(views).toMatchObject([{ state: "failing", problem: expect.stringMatching(/^None of the nodes/) }]);
  });
});

it("reverts an unsigned change or removal of a channel's record", async () => {
  const mesh = await TestMesh.withChannel("abc");
  const records = mesh.collection("mesh", channelsCollection);
  const { record } = mesh.node("a").alerting.store.get("phone");
  await records.put("phone", { ...record, version: 9, verb: "delete" });
  await mesh.minutes(1);
  expect(holdersOf(mesh)).toHaveLength(3);
  await records.delete("phone");
  await mesh.minutes(1);
  expect(records.get("phone")).toEqual(record);
});

it("restores a deleted channel from a backup, without showing its destination", async () => {
  const { alerting } = (await TestMesh.withChannel("a")).node("a");
  const part = alertsBackupPart({ load: async () => alerting, loadIfUsed: async () => alerting });
  const saved = part.schema.parse(JSON.parse(JSON.stringify(await part.save())));
  const call = vi.fn(async (_procedure: unknown, input: never) => alerting.editor.create(input, asAda));
  const compare = async () => (await part.compare?.(saved, { calls: { call } } as never))?.differences ?? [];
  expect(await compare()).toEqual([]);

  await alerting.editor.update({ name: "phone", url: "https://ntfy.example.org/other" }, asAda);
  expect(await compare()).toMatchObject([{ change: "different destination" }]);
  await alerting.editor.delete("phone", asAda);
  for (const difference of await compare()) if ("apply" in difference) await difference.apply();
  expect(alerting.store.get("phone").secret?.destination).toMatchObject({ url: SECRET_URL });
});

describe("a destination", () => {
  const email = { host: "smtp.example.org", from: "pi@example.org", to: ["ada@example.org"] };

  it.each([
    ["ntfy", {}, "url is required"],
    ["ntfy", { url: "https://ntfy.example.org" }, "url must end in a topic"],
    ["ntfy", { url: SECRET_URL, host: "x" }, "host does not apply"],
    ["webhook", { url: "file:///etc/passwd" }, "url must be a URL that starts with"],
    ["webhook", { url: SECRET_URL }, "signingSecret is required"],
    ["email", { ...email, smtpUser: "ada" }, "smtpPassword is required"],
    ["email", { ...email, smtpUser: "ada", smtpPassword: "x", security: "none" }, "never sent unencrypted"],
  ] as const)("is rejected for %s with the fields %j", (kind, fields, message) => {
    expect(() => toDestination(kind, fields)).toThrow(message);
  });

  it("derives the default encryption from the port, and vice versa", () => {
    expect(toDestination("email", email)).toMatchObject({ port: 587, security: "starttls" });
    expect(toDestination("email", { ...email, port: 465 })).toMatchObject({ security: "tls" });
    expect(toDestination("email", { ...email, security: "tls" })).toMatchObject({ port: 465 });
  });
});
