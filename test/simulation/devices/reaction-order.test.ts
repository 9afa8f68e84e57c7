import { describe, expect, it, vi } from "vitest";
import { Home } from "./home.ts";

const LAMP = 18;
const DOOR = 24;

async function homeWithRule(): Promise<Home> {
  const home = await Home.start(1, { isGuarded: true });
  await home.add("lamp", { kind: "switch", gpio: LAMP });
  await home.add("door", { kind: "contact", gpio: DOOR });
  await home.addRule("light", {
    when: { type: "change", device: "door", to: "on" },
    actions: [{ type: "set", device: "lamp", value: "on" }],
  });
  await home.run(100);
  return home;
}

describe("A rule that an edge fires", () => {
  it("writes its output before local watchers hear of the edge", async () => {
    const home = await homeWithRule();
    const seen: string[] = [];
    home.directory().watchLocal((name) => seen.push(`${name}: ${home.pins().level(LAMP)}`));
    await home.setContact(DOOR, "closed");
    expect(seen.slice(0, 2)).toEqual(["door: high", "lamp: high"]);
  });

  it("leaves one memo between its output's write and that output's memo", async () => {
    const home = await homeWithRule();
    const memos: string[] = [];
    vi.spyOn(home.directory().handOver, "leave").mockImplementation(() => {
      memos.push(`rule: ${home.pins().level(LAMP)}`);
    });
    vi.spyOn(home.mesh.peer(0).parts.pins.outputs, "setTerms").mockImplementation((_id, { memo }) => {
      if (memo !== undefined) memos.push("output");
    });
    await home.setContact(DOOR, "closed");
    expect(memos.slice(0, 2)).toEqual(["rule: high", "output"]);
  });
});
