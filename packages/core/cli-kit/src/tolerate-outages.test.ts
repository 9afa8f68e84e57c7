import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { tolerateOutages } from "./tolerate-outages.ts";

it("returns the last result while a node is unavailable, but rethrows other errors", async () => {
  const away = new MeshError("UNAVAILABLE", "The peer cannot be reached");
  const gone = new MeshError("NOT_FOUND", "There is no such node");
  const answers: (string | MeshError)[] = [away, "one", away, "two", gone];
  const ask = tolerateOutages(async () => {
    const answer = answers.shift();
    if (answer instanceof MeshError) throw answer;
    return answer;
  });
  await expect(ask()).rejects.toBe(away);
  expect([await ask(), await ask(), await ask()]).toEqual(["one", "one", "two"]);
  await expect(ask()).rejects.toBe(gone);
});
