import { editDigestOf } from "@pi-controller/feature/resources";
import { expect, it, onTestFinished, vi } from "vitest";
import { signText } from "./migrations/text-signatures.fixture.ts";
import { digestOfText } from "./migrations/text-signatures.ts";
import * as ruleFile from "./node/rule-file.ts";
import "./power-mandate.ts";
import { rulesCollection, type SignedRule } from "./published.ts";
import { specNamed } from "./testing/sample-rules.ts";
import { HOUSE, SHED, TestHome } from "./testing/test-home.ts";

const name = "rule";
const rule = {
  when: { type: "change", device: "door" },
  actions: [{ type: "shutdown", nodes: [SHED] }],
} satisfies Parameters<typeof specNamed>[1];

function mandateAtShed(home: TestHome) {
  return home.run(home.peer(SHED).features.rules.mandate({ from: HOUSE, rule: name, action: "shutdown" }));
}

function copiesOf(home: TestHome) {
  return home.node(HOUSE).documents.own.collection(rulesCollection);
}

/** The house does not repair its copy afterwards. */
async function publish(home: TestHome, signed: SignedRule): Promise<void> {
  const repair = vi.spyOn(ruleFile, "publishRule").mockResolvedValue();
  onTestFinished(() => repair.mockRestore());
  const stamp = { author: "ada", revision: "1", updatedAt: new Date(0).toISOString() };
  await copiesOf(home).put(name, { ...stamp, spec: specNamed(name, rule), signed });
  await home.clock.advance(1_000);
}

it.each([
  ["made up", () => "bob/nothing"],
  ["another user's", (text: string) => `bob/${editDigestOf(text)}`],
])("refuses a stolen user's power order whose published signature is %s", async (_what, signatureOf) => {
  const home = await TestHome.start();
  await home.create({ ...rule, password: "secret" });
  expect(await mandateAtShed(home)).toMatchObject({ author: { userName: "ada" } });
  const { text } = copiesOf(home).get(name)?.signed ?? expect.unreachable();
  await publish(home, { text, signature: signatureOf(text), jobGrants: {} });
  home.users.removeAsStolen("ada");
  await expect(mandateAtShed(home)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
});

it("obeys the power order of a rule without an edit only while its published signature is valid", async () => {
  const home = await TestHome.start();
  const signed = await signText(specNamed(name, rule), HOUSE, home.as("ada"));
  await publish(home, signed);
  expect(await mandateAtShed(home)).toMatchObject({ author: { userName: "ada" } });
  await publish(home, { ...signed, signature: `bob/${digestOfText(HOUSE, "another text")}` });
  await expect(mandateAtShed(home)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
});
