import { expect, it } from "vitest";
import { compareVersions } from "./package-rules.ts";

it("sorts versions in natural order", () => {
  const versions = ["1.2", "v1.9", "1.10-beta.2", "1.10-beta.10", "1.10", "1.10.1", "2", "latest"];
  expect(versions.toReversed().sort(compareVersions)).toEqual(versions);
});
