import { hash } from "node:crypto";
import { expect, it } from "vitest";
import * as z from "zod";
import { getFlagHistory, listFlags } from "../contract/index.ts";
import { FlagsMesh } from "../testing/flags.fixture.ts";

const name = "holiday";
const digestOf = (text: string) => hash("sha256", `flag revision\n${text}`);

/** Stores revisions as 0.4.0 did. A value of null is a deletion. */
async function withOldRevisions(values: readonly (number | null)[], isLastForged = false) {
  const mesh = new FlagsMesh();
  await mesh.add("a");
  const { documents, id: node } = mesh.node("a");
  const revisions = documents.mesh.collection({ name: "flag-revisions", schema: z.looseObject({}) });
  let parent: string | null = null;
  for (const [index, value] of values.entries()) {
    const definition = value === null ? null : { type: "number", value, description: "", overrides: [] };
    const change = { changedAt: new Date(index).toISOString(), changedBy: "ada", node };
    const text: string = JSON.stringify({ name, number: index + 1, parent, definition, ...change });
    const signed = isLastForged && index === values.length - 1 ? "another text" : text;
    await mesh.run(
      revisions.put(`${name}/${(index + 1) % 10}/${node}`, { text, signature: `ada/${digestOf(signed)}` }),
    );
    parent = digestOf(text).slice(0, 16);
  }
  await mesh.add("new");
  await mesh.clock.advance(1_000);
  return mesh.at("new");
}

it("gives a new node a flag of 0.4.0 with its history", async () => {
  const peer = await withOldRevisions([1, 2, 3]);
  expect((await peer.call(getFlagHistory, { name })).items).toMatchObject([
    { revision: 3, state: "current", definition: { value: 3 } },
    { revision: 2, state: "replaced", definition: { value: 2 } },
    { revision: 1, state: "replaced", definition: { value: 1 } },
  ]);
});

it("keeps a flag deleted that was deleted in 0.4.0", async () => {
  expect((await (await withOldRevisions([1, null])).call(listFlags, {})).items).toEqual([]);
});

it("ignores a revision in the format of 0.4.0 that nobody has signed", async () => {
  expect((await (await withOldRevisions([1, 2], true)).call(listFlags, {})).items).toMatchObject([
    { value: 1 },
  ]);
});
