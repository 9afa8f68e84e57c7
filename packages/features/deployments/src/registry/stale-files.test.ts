import { describe, expect, it } from "vitest";
import { admin, app, startNode } from "./registry.fixture.ts";

describe("a file", () => {
  const [LAPTOP, DESKTOP] = [{ origin: "0000000a" }, { origin: "0000000b" }];
  const PAGE = { origin: "none" };
  type Step = readonly [version: number, options?: object];
  async function after(...steps: readonly Step[]) {
    const node = await startNode();
    for (const [version, options] of [[1, LAPTOP] as const, ...steps])
      await node.apply(app(version), options);
    return node;
  }

  it.each<[string, Step[], Step]>([
    ["lacks an edit on the page", [[2]], [3, LAPTOP]],
    ["is new, and has a replaced revision", [[2, LAPTOP]], [1, DESKTOP]],
  ])("is refused if it %s", async (_title, earlier, [version, options]) => {
    const { apply } = await after(...earlier);
    await expect(apply(app(version), options)).rejects.toThrow("would revert revision 2 of hello");
  });

  it.each<[string, Step[], Step]>([
    ["goes back to its own earlier revision", [[2, LAPTOP]], [1, LAPTOP]],
    ["is a fresh checkout with a new version", [], [2, DESKTOP]],
    ["takes turns with another file", [[2, DESKTOP]], [3, LAPTOP]],
    ["is forced", [[2]], [3, { ...LAPTOP, force: true }]],
  ])("is accepted if it %s", async (_title, earlier, [version, options]) => {
    const { apply } = await after(...earlier);
    expect((await apply(app(version), options)).deployments).toMatchObject([{ change: "updated" }]);
  });

  it("is refused if it has an edit of its own, but lacks another file's", async () => {
    const { apply } = await after([2, DESKTOP]);
    await expect(apply(app(1, "env: { A: b }"), LAPTOP)).rejects.toThrow("would revert revision 2");
  });

  it.each([
    ["a form", PAGE, PAGE],
    ["a file", PAGE, DESKTOP],
  ])("is refused as %s that was exported before an edit on the page", async (_title, first, second) => {
    const { apply, deployments } = await after();
    const { source } = await deployments.export({ id: "hello" });
    await apply(source.replace("hello:1", "hello:2"), first);
    await expect(apply(source.replace("hello:1", "hello:3"), second)).rejects.toThrow(
      "would revert revision 2",
    );
  });

  it("is refused if it is an unchanged export, and another file has been applied since", async () => {
    const { apply, deployments } = await after();
    const { source } = await deployments.export({ id: "hello" });
    await apply(app(2), LAPTOP);
    await expect(apply(source, DESKTOP)).rejects.toThrow("would revert revision 2");
  });

  it.each([
    ["in fresh checkouts", (turn: number) => ({ origin: `1000000${turn}` })],
    ["by a program", () => ({})],
  ])("is accepted each time if one export is edited and applied %s", async (_title, optionsOf) => {
    const { apply, deployments } = await after();
    const { source } = await deployments.export({ id: "hello" });
    for (const [turn, image] of ["hello:2", "hello:3", "hello:1"].entries())
      await apply(source.replace("hello:1", image), optionsOf(turn));
    expect(deployments.get("hello").revision?.number).toBe(4);
  });

  it("is accepted after an undo to the revision that it was exported from", async () => {
    const { apply, deployments } = await after();
    const { source } = await deployments.export({ id: "hello" });
    await apply(source.replace("hello:1", "hello:2"), DESKTOP);
    await deployments.undo({ id: "hello", dryRun: false }, admin);
    await apply(source.replace("hello:1", "hello:3"), DESKTOP);
    expect(deployments.get("hello").revision?.number).toBe(4);
  });

  it("is accepted again and again if it was exported after an edit on the page", async () => {
    const { apply, deployments } = await after([2]);
    const { source } = await deployments.export({ id: "hello" });
    for (const image of ["hello:3", "hello:4"]) await apply(source.replace("hello:2", image), LAPTOP);
    expect(deployments.get("hello").revision?.number).toBe(4);
  });
});
