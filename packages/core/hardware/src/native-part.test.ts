import { describe, expect, it } from "vitest";
import { loadNativePart, whatBuildsIt } from "./native-part.ts";

describe("native addons", () => {
  it("the error for a missing addon names it and says what to install", () => {
    expect(() => loadNativePart("no-such-native-part", "I2C")).toThrow(
      expect.objectContaining({
        code: "FAILED_PRECONDITION",
        message: expect.stringMatching(/^I2C needs .*no-such-native-part.*build-essential/),
      }),
    );
  });

  it("the build instructions differ for a checkout and a bundle", () => {
    expect(whatBuildsIt(true)).toContain("node scripts/build-addons.mjs");
    expect(whatBuildsIt(false)).not.toContain("build-addons");
    expect(whatBuildsIt(false)).toContain("npm run build");
  });
});
