import { expect, it } from "vitest";
import { deleteRule, explainRule, previewRule } from "../contract/index.ts";
import { is, keep } from "../testing/sample-rules.ts";
import { HOUSE, TestHome } from "../testing/test-home.ts";

const open = is("door", "open");
const at = { at: HOUSE };
const overruled = [{ kind: "overruled" }];

async function homeWithConflict(): Promise<TestHome> {
  const home = await TestHome.start();
  await home.create({ name: "dark", ...keep(open, "lamp", "off") }, "kim");
  await home.create(keep(open), "kim");
  return home;
}

it("warns when the overruling rule is saved last", async () => {
  const home = await TestHome.start();
  await home.create(keep(open));
  const { warnings } = await home.create({ name: "dark", ...keep(open, "lamp", "off") });
  expect(warnings).toMatchObject([{ kind: "could-block" }, ...overruled]);
});

it("warns in the explanation of a saved rule", async () => {
  const home = await homeWithConflict();
  expect((await home.call(explainRule, { name: "rule" }, at)).warnings).toMatchObject(overruled);
});

it("warns in the preview of a draft", async () => {
  const home = await homeWithConflict();
  expect((await home.call(previewRule, { name: "draft", ...keep(open) }, at)).warnings).toMatchObject(
    overruled,
  );
});

it("drops a warning when the other rule is deleted", async () => {
  const home = await homeWithConflict();
  await home.call(deleteRule, { name: "dark" }, at);
  expect((await home.rule()).warnings).toBeUndefined();
});

it("does not mention a rule that the user may not see", async () => {
  const home = await homeWithConflict();
  home.deny("ada", ({ name, verb }) => verb === "list" || name === "dark");
  expect((await home.rule()).warnings).toBeUndefined();
});

it("does not give the range of a sensor that the user may not see", async () => {
  const home = await TestHome.start();
  expect((await home.create(keep({ device: "air", above: 90 }), "kim")).warnings).toHaveLength(1);
  home.deny("ada", ({ name }) => name === "air");
  expect((await home.rule()).warnings).toBeUndefined();
});
