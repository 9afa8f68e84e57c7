import { describe, expect, it } from "vitest";
import { withDeviceValues } from "./device-values.ts";

const noChannels = async () => [];

describe("the label of an expander's pin", () => {
  it("is read as its number", async () => {
    expect(await withDeviceValues({ expander: "mcp23017", gpio: "GPB0" }, noChannels)).toMatchObject({
      gpio: 8,
    });
  });

  it("is refused without an expander", async () => {
    await expect(withDeviceValues({ gpio: "A3" }, noChannels)).rejects.toThrow("expander must be given too");
  });
});
