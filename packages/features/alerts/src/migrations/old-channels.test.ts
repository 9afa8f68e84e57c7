import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { signRecord } from "@pi-controller/feature/signing";
import { applyAll, restoreRequest } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import * as z from "zod";
import type { Topic } from "../contract/index.ts";
import { meshWithChannel } from "../testing/alerts.fixture.ts";

const id = "01JAAAAAAAAAAAAAAAAAAAAAAA";
const secret = { salt: "5a17", destination: { kind: "ntfy", url: "https://ntfy.example.org/old" } };
const secretDigest = hash("sha256", canonicalJson(secret));

/**
 * Adds the channel `old` as an old release wrote it.
 *
 * @param changes what is not signed
 * @returns the channel on a node that joins afterwards
 */
async function oldChannel(topics: Topic[], changes: object = {}) {
  const mesh = await meshWithChannel("ab");
  const fields = {
    ...{ name: "old", id, version: 1, verb: "create", kind: "ntfy" },
    ...{ topics, delaySeconds: 60, paused: true, to: [], secretDigest },
  };
  const digest = hash("sha256", canonicalJson({ ...fields, signature: "", purpose: "alert channel" }));
  const signature = await signRecord(mesh.caller({ at: "a" }), digest);
  const put = (name: string, key: string, record: Record<string, unknown>) =>
    mesh.run(
      mesh
        .node("a")
        .documents.mesh.collection({ name, schema: z.looseObject({}) })
        .put(key, record),
    );
  await put("alert-channel-names", id, { displayName: "Apart" });
  await put("alert-channel-topics", id, { topics: ["security"] });
  await put("alert-channels", "old", { ...fields, signature, ...changes });
  await mesh.minutes(1);
  await mesh.run(
    Promise.resolve(mesh.pi("a").store.resources.secret?.secrets.keep({ text: canonicalJson(secret) })),
  );
  await mesh.minutes(1);
  await mesh.add("c");
  await mesh.minutes(1);
  const found = mesh
    .pi("c")
    .store.all()
    .find(({ record }) => record.name === "old");
  return found && { ...found.record, destination: found.destination };
}

it("reads a channel of 0.4.0, with its secret, and the display name and topics beside its signature", async () => {
  const unsigned = { displayName: "Mine", topics: ["jobs", "security"] };
  expect(await oldChannel(["jobs"], { unsigned })).toMatchObject({
    ...unsigned,
    destination: secret.destination,
  });
});

it("ignores an old channel that a member has changed", async () => {
  expect(await oldChannel(["jobs"], { paused: false })).toBeUndefined();
});

it("takes the display name and topics of a channel of 0.3.0 from their collections", async () => {
  expect(await oldChannel(["voltage"])).toMatchObject({ displayName: "Apart", topics: ["security"] });
});

it("adds security to a channel of 0.2.0 that reports nodes", async () => {
  expect((await oldChannel(["nodes"]))?.topics).toEqual(["nodes", "security"]);
});

it.each([
  { where: "the part", saved: { destination: { url: secret.destination.url } }, secrets: [] },
  {
    where: "a sealed copy",
    saved: { secretDigest },
    secrets: [{ digest: secretDigest, content: btoa(JSON.stringify(secret)) }],
  },
])("restores a channel from an old backup that has its destination in $where", async ({ saved, secrets }) => {
  const mesh = await meshWithChannel("a");
  const [part] = mesh.peer("a").features.alerts.backupParts ?? [];
  const options = { topics: ["nodes"], delaySeconds: 5, paused: false, displayName: "Mine" };
  const content = part?.schema.parse({ channels: [{ name: "old", kind: "ntfy", options, ...saved }] });
  const request = restoreRequest(
    { calls: mesh.peer("a").dispatcher, context: mesh.caller() },
    {},
    { secrets },
  );
  await mesh.run(applyAll((await part?.compare?.(content, request))?.differences));
  expect(mesh.pi("a").store.get("old")).toMatchObject({
    record: { ...options, topics: ["nodes", "security"] },
    destination: secret.destination,
  });
});
