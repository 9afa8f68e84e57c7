import { defineResource } from "@pi-controller/procedures/resource";
import { defineManifest, writableByOperators } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { TestMesh } from "../testing/index.ts";
import { ResourceStore, withResources } from "./index.ts";

const notes = defineResource({
  kind: "notes",
  noun: "note",
  limit: 3,
  spec: z.strictObject({ name: z.string(), text: z.string() }),
});
const manifest = defineManifest({ name: "notes", resources: { notes: writableByOperators } });

/** Saves the text `first`, and then has `bob` sign `second`. */
async function prepare(order: { leastVersion?: number } = {}) {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const store = new ResourceStore(context, notes);
      return { notes: withResources([store], { store }) };
    },
  });
  await mesh.add("a", "b");
  const storeAt = (at: string) => mesh.peer(at).features.notes.store;
  async function run<Result>(work: Promise<Result>): Promise<Result> {
    const result = await mesh.run(work);
    await mesh.clock.advance(1_000);
    return result;
  }
  const save = (at: string, text: string) =>
    run(storeAt(at).save({ name: "memo", text }, mesh.caller({ at })));
  await save("a", "first");
  const bob = mesh.caller({ at: "a", user: "bob" });
  const record = await run(storeAt("a").prepare({ name: "memo", text: "second" }, bob, order));
  return {
    mesh,
    save,
    publish: (options = {}) => run(storeAt("b").log.publish(record, options)),
    textAt: (at: string) => storeAt(at).find("memo")?.spec.text,
  };
}

describe("an edit that was signed earlier", () => {
  it("takes effect only when a node publishes it", async () => {
    const { publish, textAt } = await prepare();
    expect(textAt("a")).toBe("first");
    await publish();
    expect(textAt("a")).toBe("second");
  });

  it("does not replace a later edit", async () => {
    const { publish, save, textAt } = await prepare();
    await save("b", "third");
    await publish();
    expect(textAt("a")).toBe("third");
  });

  it("beats a later edit if its kind has chosen a higher version", async () => {
    const { publish, save, textAt } = await prepare({ leastVersion: Date.UTC(2060, 0) });
    await save("b", "third");
    await publish();
    expect(textAt("a")).toBe("second");
  });

  it("counts only on the node that trusts it, once its author is removed as stolen", async () => {
    const { mesh, publish, textAt } = await prepare();
    mesh.users.removeAsStolen("bob");
    await publish({ isTrusted: true });
    expect([textAt("a"), textAt("b")]).toEqual(["first", "second"]);
  });
});
