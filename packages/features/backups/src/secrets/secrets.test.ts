import { hash } from "node:crypto";
import { sealedCopiesCollection } from "@pi-controller/feature/secrets";
import { TestMesh } from "@pi-controller/feature/testing";
import { publicKeyOfSeed, seal } from "@pi-controller/trust/crypto";
import { expect, it } from "vitest";
import * as z from "zod";
import { newAgeKey } from "../format/age.ts";
import { manifest } from "../manifest.ts";
import { collectSecrets } from "./collecting.ts";
import { openWithAuthority, openWithKit } from "./opening.ts";
import { wrapKey } from "./sealing.ts";

const content = Buffer.from("the broker's password");
const digest = hash("sha256", content);
const OPENED = [{ digest, content: content.toString("base64") }];
const seed = Buffer.alloc(32, 1);
const [kit, otherKey] = [await newAgeKey(), await newAgeKey()];
const key = Buffer.alloc(32, 3);
const copy = {
  part: "mqtt",
  digest,
  content: seal(key, content, digest),
  ...(await wrapKey(key, digest, { authority: publicKeyOfSeed(seed), kits: [kit.recipient] })),
};
const backups = {
  kit: { recipient: kit.recipient, createdAt: new Date(0).toISOString(), createdBy: "ada" },
  schedule: { everyHours: 24, keep: 14 },
};

it("opens a copy with the kit, and with the authority's key", async () => {
  expect(await openWithKit({ backups, secrets: [copy] }, kit)).toEqual(OPENED);
  expect(await openWithAuthority([copy], { seed })).toEqual(OPENED);
});

it("opens a copy with no other key, even one that the copy names", async () => {
  const secrets = [{ ...copy, kits: [otherKey.recipient] }];
  expect(await openWithKit({ backups, secrets }, otherKey)).toEqual([]);
  expect(await openWithAuthority([copy], { seed: Buffer.alloc(32, 2) })).toEqual([]);
});

it("tells a trial restore only that the backup has the secret", async () => {
  const tried = { ...backups, trialRecipient: otherKey.recipient };
  expect(await openWithKit({ backups: tried, secrets: [copy] }, otherKey)).toEqual([
    { digest, content: null },
  ]);
});

it("does not open a copy under the digest of another secret", async () => {
  const secrets = [{ ...copy, digest: hash("sha256", "another") }];
  expect(await openWithKit({ backups, secrets }, kit)).toEqual([]);
  expect(await openWithAuthority(secrets, { seed })).toEqual([]);
});

async function startHolder(needed: readonly string[]) {
  const mesh = new TestMesh({ manifests: [manifest], features: () => ({}) });
  await mesh.add("pi");
  mesh.peer("pi").recoveryKeys.replaceKit(kit.recipient);
  const context = mesh.peer("pi").contextOf(manifest);
  const secrets = { neededBy: () => needed };
  const parts = () => [{ name: "mqtt", description: "MQTT", schema: z.unknown(), save: () => ({}), secrets }];
  const copies = context.documents.own.collection(sealedCopiesCollection);
  return { collect: () => collectSecrets({ ...context, parts }, { mqtt: {} }), copies, mesh };
}

it("takes only one copy of a secret from each member", async () => {
  const { collect, copies, mesh } = await startHolder([digest]);
  for (const id of [digest, "extra"]) await mesh.run(copies.put(id, copy));
  expect(await mesh.run(collect())).toEqual([copy]);
});

it("waits for copies for as long as more arrive", async () => {
  const digests = ["first", "second", "third", "missing"].map((name) => hash("sha256", name));
  const { collect, copies, mesh } = await startHolder(digests);
  const collected = collect();
  for (const each of digests.slice(0, 3)) {
    await mesh.clock.advance(3_000);
    await mesh.run(copies.put(each, { ...copy, digest: each }));
  }
  expect(await mesh.run(collected)).toHaveLength(3);
});
