import { hash } from "node:crypto";
import { type Collection, defineCollection } from "@pi-controller/document";
import { memoryCollection } from "@pi-controller/document/simulated";
import { seededRandom, silentLogger, systemClock } from "@pi-controller/runtime";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import * as z from "zod";
import { type ReviewPolicy, SignedCollection } from "./signed-collection.ts";
import { TestSignatures } from "./testing/index.ts";

const collection = defineCollection({
  name: "notes",
  backup: { omitted: "transient" },
  schema: z.object({ name: z.string(), text: z.string(), signature: z.string() }),
});
type Note = z.infer<typeof collection.schema>;
const milk = { name: "shopping", text: "milk" };

function createMesh(inReview: ReviewPolicy) {
  const users = new TestSignatures();
  const records = memoryCollection<Note>();
  async function join() {
    const signatures = users.forNode();
    const documents = { mesh: { collection: <T>() => records as Collection<T> } };
    const notes = new SignedCollection(
      {
        clock: systemClock(),
        logger: silentLogger,
        random: seededRandom(1),
        documents,
        signatures,
        trust: users,
      },
      {
        kind: "note",
        collection,
        inReview,
        digestOf: ({ name, text }) => hash("sha256", `${name}\n${text}`),
        parse: (record) => (record.text === "" ? undefined : record),
        keyOf: ({ name }) => name,
        rightsOf: ({ name }) => [{ verb: "update", resource: "notes", name }],
        describe: ({ name }) => `Note ${name}`,
      },
    );
    await notes.start();
    onTestFinished(() => notes.stop());
    return Object.assign(notes, { signatures });
  }
  return { users, records, join, ada: users.signer("ada") };
}

const texts = async (notes: SignedCollection<Note>) => (await notes.read()).inEffect.map(({ text }) => text);

describe("SignedCollection", () => {
  it.each([
    { inReview: "ends", before: [], after: [] },
    { inReview: "persists", before: ["milk"], after: [] },
  ] as const)(
    "applies the policy $inReview to a record that is under review",
    async ({ after, before, inReview }) => {
      const { ada, join, users } = createMesh(inReview);
      const early = await join();
      await early.put(milk, ada);
      users.setProblem("ada", "user-removed");
      expect({ before: await texts(early), after: await texts(await join()) }).toEqual({ before, after });
    },
  );

  it("accepts a record when it arrives, before anything reads it", async () => {
    const { ada, join, users } = createMesh("persists");
    const [writer, idle] = [await join(), await join()];
    const changed = vi.fn();
    idle.observe(changed);
    await writer.put(milk, ada);
    await vi.waitFor(() => expect(changed).toHaveBeenCalled());
    users.setProblem("ada", "node-removed");
    expect(await texts(idle)).toEqual(["milk"]);
  });

  it("accepts a record whose signer becomes known later", async () => {
    const { ada, join, users } = createMesh("persists");
    await (await join()).put(milk, ada);
    users.setProblem("ada", "user-removed");
    const late = await join();
    expect(await texts(late)).toEqual([]);
    const changed = vi.fn();
    late.observe(changed);
    users.setProblem("ada", undefined);
    await vi.waitFor(() => expect(changed).toHaveBeenCalled());
    expect(await texts(late)).toEqual(["milk"]);
  });

  it("ignores a record whose content was changed after signing", async () => {
    const { ada, join, records } = createMesh("persists");
    const notes = await join();
    await records.put("shopping", { ...(await notes.sign(milk, ada)), text: "beer" });
    expect(await notes.read()).toMatchObject({ inEffect: [], ignored: [{ text: "beer" }] });
  });

  it("ignores a copy of a record under another key", async () => {
    const { ada, join, records } = createMesh("persists");
    const notes = await join();
    await records.put("other", await notes.sign(milk, ada));
    expect([await texts(notes), await notes.get("other")]).toEqual([[], undefined]);
  });

  it("stores nothing for a signer without the right", async () => {
    const { ada, join, records, users } = createMesh("persists");
    users.setRights("ada", () => false);
    await expect((await join()).put(milk, ada)).rejects.toThrow("You need the right to update shopping");
    expect(records.all()).toEqual([]);
  });

  it("verifies a record once for each trust view", async () => {
    const { ada, join } = createMesh("ends");
    const notes = await join();
    await notes.put(milk, ada);
    await notes.read();
    const verify = vi.spyOn(notes.signatures, "problemOf");
    await notes.list();
    expect(verify).not.toHaveBeenCalled();
  });

  it("puts a record that is under review back into effect when another user keeps it", async () => {
    const { ada, join, users } = createMesh("ends");
    const notes = await join();
    await notes.put(milk, ada);
    users.setProblem("ada", "user-removed");
    const [reviewed] = await notes.list();
    expect(reviewed).toMatchObject({
      description: "Note shopping",
      problem: "user-removed",
      isInEffect: false,
    });
    await reviewed?.keep(users.signer("grace"));
    expect(await texts(await join())).toEqual(["milk"]);
  });

  it("discards a forged record on removal, but only for a user who could sign it", async () => {
    const { ada, join, records, users } = createMesh("persists");
    await records.put("shopping", { ...milk, signature: "forged" });
    const [forged] = await (await join()).list();
    users.setRights("otto", () => false);
    await expect(forged?.remove?.(users.signer("otto"))).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    await forged?.remove?.(ada);
    expect(records.all()).toEqual([]);
  });

  it("does not bring back a record that was deleted before it was kept", async () => {
    const { ada, join, records } = createMesh("persists");
    const notes = await join();
    await notes.put(milk, ada);
    const [listed] = await notes.list();
    await notes.delete("shopping");
    await listed?.keep(ada);
    expect(records.all()).toEqual([]);
  });
});
