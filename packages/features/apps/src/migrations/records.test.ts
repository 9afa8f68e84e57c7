import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { expect, it } from "vitest";
import * as z from "zod";
import { stopApp } from "../contract/index.ts";
import { appSpecSchema } from "../records.ts";
import { AppMesh, WIKI } from "../testing/app-mesh.ts";
import { formerInvitations } from "./records.ts";

function signed(fields: object, kind: string): object {
  return {
    ...fields,
    signature: `ada/${hash("sha256", canonicalJson({ ...fields, kind, signature: null }))}`,
  };
}

/** A running app, and the stop that a node of 0.4.0 has signed later. */
async function withOldStop(alteration: object = {}): Promise<AppMesh> {
  const mesh = await AppMesh.withWiki();
  const record = mesh.record();
  const stop = { ...appSpecSchema.parse(record), state: "stopped", version: (record?.version ?? 0) + 1 };
  const old = mesh.node("c").documents.mesh.collection({ name: "apps", schema: z.looseObject({}) });
  await mesh.run(old.put("wiki", { ...signed(stop, "app"), ...alteration }));
  await mesh.clock.advance(2_000);
  return mesh;
}

it("obeys a record of 0.4.0", async () => {
  expect((await withOldStop()).serving()).toEqual([]);
});

it("ignores a record of 0.4.0 that a member has altered", async () => {
  expect((await withOldStop({ waitSeconds: 1 })).serving()).toEqual(["a"]);
});

it("replaces a record of 0.4.0 with the next change", async () => {
  const mesh = await withOldStop();
  await mesh.up({});
  await mesh.call(stopApp, WIKI);
  const old = mesh.node("c").documents.mesh.collection({ name: "apps", schema: z.looseObject({}) });
  expect([old.all(), mesh.record()?.state]).toEqual([[], "stopped"]);
});

it("reads the digest that was signed for an invitation of 0.4.0", () => {
  const old = signed({ name: "wiki", version: 7, isWithdrawn: false }, "app invitation");
  const edit = formerInvitations.sources[0]?.read({
    ...old,
    lineage: { writer: "a", seen: { a: 7 }, floor: 0 },
  });
  expect(edit).toMatchObject({ version: 7, signature: `ada/${edit?.digest}` });
});
