import { describe, expect, it } from "vitest";
import { shownHolder } from "./holder.ts";

describe("shownHolder", () => {
  it("shows the user and their name for the pin", () => {
    const holder = { userId: "u1", userName: "ann" };
    expect(shownHolder({ holder, name: "pump", purpose: "waters the garden" })).toEqual({
      who: "ann",
      name: "pump",
      cluster: undefined,
    });
  });

  it("shows a cluster's pod or object instead of its internal id", () => {
    const holder = { userId: null, userName: "kubernetes:home" };
    expect(shownHolder({ holder, name: "claim-0a1b-gpio17", purpose: "Pod default/blink" })).toEqual({
      who: "Pod default/blink",
      name: undefined,
      cluster: "home",
    });
  });
});
