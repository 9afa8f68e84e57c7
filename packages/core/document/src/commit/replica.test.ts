import { expect, it } from "vitest";
import { encodeWrites } from "../content/draft.ts";
import { MAX_DOCUMENT_BYTES } from "../content/limits.ts";
import { Replica } from "./replica.ts";

it("a large document's log is compacted long before it has doubled", () => {
  const replica = new Replica("mesh", () => true);
  replica.noteSnapshot(0.75 * MAX_DOCUMENT_BYTES);
  const write = { collection: "notes", id: "one", record: JSON.stringify("x".repeat(50_000)) };
  while (!replica.wantsSnapshot) replica.apply([encodeWrites(replica.document, 1, [write])]);
  expect(replica.bytes).toBeLessThan(MAX_DOCUMENT_BYTES);
});
