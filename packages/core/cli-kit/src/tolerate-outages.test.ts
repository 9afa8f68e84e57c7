import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { tolerateOutages } from "./tolerate-outages.ts";

it("has the answer before while a node is away, and no other error to hide", async () => {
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
