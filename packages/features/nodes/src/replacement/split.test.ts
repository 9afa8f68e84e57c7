import { expect, it } from "vitest";
import { deleteReplacement, getReplacement } from "../contract/index.ts";
import { ALL_MOVED, NEW, Scene, STEP_MS } from "./scene.fixture.ts";

const SPARE = "node-id-spare";
const TWO_SUCCESSORS = { text: expect.stringContaining("new and spare have both taken over"), graceMs: 0 };

/** Two admins replace the same node, each on one side of a split. The split heals after this time. */
async function replacedTwice(healsAfterMs = 120_000): Promise<Scene> {
  const scene = await Scene.start({ names: ["a", "new", "b", "spare"] });
  scene.mesh.partition(["b", "spare"]);
  await scene.begin({}, "a");
  await scene.begin({ newNode: SPARE }, "b");
  await scene.mesh.clock.advance(healsAfterMs);
  scene.mesh.heal();
  await scene.mesh.clock.advance(120_000);
  return scene;
}

function viewsOf({ mesh }: Scene): Promise<unknown[]> {
  return mesh.run(
    Promise.all(
      mesh.peers.map(async ({ node }) => {
        const { newNode, state } = await mesh.begin(getReplacement, { oldNode: "old" }, { at: node.id });
        return { newNode, state };
      }),
    ),
  );
}

it.each([0, STEP_MS, 10_000])(
  "is done at a third node that was cut off after %i ms, once it is back",
  async (afterMs) => {
    const scene = await Scene.start();
    await scene.begin();
    await scene.mesh.clock.advance(afterMs);
    scene.mesh.partition(["b"]);
    await scene.mesh.clock.advance(120_000);
    expect(scene.placed).toEqual(ALL_MOVED);
    scene.mesh.heal();
    expect(await scene.outcome()).toMatchObject({ problems: [] });
    const done = { newNode: NEW, state: "done" };
    expect(await viewsOf(scene)).toEqual([done, done, done]);
  },
);

it("refuses another new node at a node that is cut off from the running replacement", async () => {
  const scene = await Scene.start();
  await scene.begin();
  await scene.mesh.clock.advance(2 * STEP_MS);
  scene.mesh.partition(["b"]);
  await expect(scene.begin({ newNode: "node-id-b" }, "b")).rejects.toThrow("has already taken over");
});

it.each([2 * STEP_MS, 120_000])(
  "reports two successors once, if the split heals after %i ms",
  async (healsAfterMs) => {
    expect((await replacedTwice(healsAfterMs)).problems).toEqual([TWO_SUCCESSORS]);
  },
);

it("stops one of two replacements of the same node when the split heals", async () => {
  const scene = await replacedTwice(STEP_MS + STEP_MS / 4);
  expect(scene.mesh.problems).toMatchObject([{ fields: { error: { code: "ABORTED" } } }]);
  const [first, ...others] = await viewsOf(scene);
  expect(first).toMatchObject({ state: "done" });
  expect(others).toEqual([first, first, first]);
});

it("ends the problem of two successors when one of them is removed", async () => {
  const scene = await replacedTwice();
  await scene.mesh.remove("spare");
  expect(scene.problems).toEqual([]);
});

it("ends the problem of two successors when the replacement is deleted", async () => {
  const scene = await replacedTwice();
  await scene.mesh.call(deleteReplacement, { oldNode: "old" });
  expect(scene.problems).toEqual([]);
});
