import { expect, it } from "vitest";
import { userSignatures } from "./user-signatures.ts";

it("accepts a record that names its author only if that user has signed it", async () => {
  const useCases = {
    authorize: () => undefined,
    intents: { examine: async () => ({ signer: { userName: "bob" }, problem: undefined }) },
  } as unknown as Parameters<typeof userSignatures>[0];
  const accepted: string[] = [];
  const signatures = userSignatures(useCases, {
    add: async (digest) => void accepted.push(digest),
    has: async () => false,
  });
  const problemAs = (authorName: string) =>
    signatures.problemOf({ authorName, digest: authorName, rights: [], signature: "" });
  expect([await problemAs("ada"), await problemAs("bob"), accepted]).toEqual(["invalid", undefined, ["bob"]]);
});
