import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { signRecord } from "@pi-controller/feature/signing";
import { expect, it, vi } from "vitest";
import { alertsBackupPart } from "../backup-part.ts";
import type { Topic } from "../contract/index.ts";
import { type ChannelRecord, channelsCollection } from "../records.ts";
import { meshWithChannel } from "../testing/alerts.fixture.ts";
import { displayNamesCollection, topicsCollection } from "./old-channels.ts";

/** A mesh whose channel an old release has edited last. */
async function meshWithOldEdit(topics: Topic[], unsigned?: ChannelRecord["unsigned"]) {
  const mesh = await meshWithChannel("ab");
  const { delaySeconds, id, kind, name, secretDigest, to, version } = mesh
    .pi("a")
    .alerting.store.get("phone").record;
  const fields = {
    delaySeconds,
    id,
    kind,
    name,
    paused: true,
    secretDigest,
    to,
    topics,
    verb: "update" as const,
    version: version + 1,
  };
  const digest = hash("sha256", canonicalJson({ ...fields, signature: "", purpose: "alert channel" }));
  const signature = await signRecord(mesh.caller({ at: "a" }), digest);
  const shared = mesh.node("a").documents.mesh;
  await mesh.run(shared.collection(displayNamesCollection).put(id, { displayName: "Apart" }));
  await mesh.run(shared.collection(topicsCollection).put(id, { topics: ["security"] }));
  await mesh.run(
    shared.collection(channelsCollection).put(name, { ...fields, signature, ...(unsigned && { unsigned }) }),
  );
  await mesh.minutes(1);
  return mesh;
}

it("accepts an edit of 0.4.0, with the display name and topics beside its signature", async () => {
  const mesh = await meshWithOldEdit(["jobs"], { displayName: "Mine", topics: ["jobs", "security"] });
  expect(await mesh.view("b")).toMatchObject({
    paused: true,
    displayName: "Mine",
    topics: ["jobs", "security"],
  });
});

it("takes the display name and topics of an edit of 0.3.0 from their collections", async () => {
  const mesh = await meshWithOldEdit(["voltage"]);
  expect(await mesh.view("b")).toMatchObject({ displayName: "Apart", topics: ["security"] });
});

it("adds security to a channel of 0.2.0 that reports nodes", async () => {
  expect((await (await meshWithOldEdit(["nodes"])).view("b")).topics).toEqual(["nodes", "security"]);
});

it("signs an old channel's display name and topics with its next edit", async () => {
  const mesh = await meshWithOldEdit(["jobs"], { displayName: "Mine", topics: ["jobs", "security"] });
  await mesh.update("b", { paused: false });
  const { record } = mesh.pi("b").alerting.store.get("phone");
  expect(record).toMatchObject({ displayName: "Mine", topics: ["jobs", "security"] });
  expect(record).not.toHaveProperty("unsigned");
});

it.each([
  [undefined, ["nodes", "security"]],
  [["nodes"], ["nodes"]],
])("reads a channel whose allTopics are %j from an old backup", (allTopics, topics) => {
  const { schema } = alertsBackupPart({ load: vi.fn(), loadIfUsed: vi.fn() }, vi.fn());
  const options = { topics: ["nodes"], delaySeconds: 5, paused: false, displayName: "Mine" };
  expect(schema.parse({ channels: [{ name: "phone", kind: "ntfy", options, allTopics }] })).toEqual({
    channels: [{ name: "phone", kind: "ntfy", ...options, topics }],
  });
});
