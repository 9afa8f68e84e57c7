import { expect, it } from "vitest";
import { withOutcome } from "./stop-outcome.ts";

it("names the outputs that may still be on before anything else", () => {
  const problems = { unsafe: ["GPIO17"], isPublished: true, isSaved: true };
  const answer = withOutcome({ mesh: [], nodes: [], unconfirmed: [], unprotected: [] }, [
    { node: "a", nodeName: "cellar", isConfirmed: true, problems },
    { node: "b", nodeName: "garden", isConfirmed: false },
  ]);
  expect(answer).toMatchObject({ unsafe: ["a"], unconfirmed: ["b"] });
  expect(Object.values(answer)[0]).toMatch(
    /^Some outputs may still be on: GPIO17 on cellar did not respond; garden did not confirm/,
  );
});
