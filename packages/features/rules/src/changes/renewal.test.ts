import { sleep } from "@pi-controller/runtime";
import { expect, it } from "vitest";
import { deleteRule } from "../contract/index.ts";
import { changesCollection } from "../published.ts";
import { is, set, when } from "../testing/sample-rules.ts";
import { HOUSE, SHED, TestHome } from "../testing/test-home.ts";

it("keeps the renewal of a valid signature if the document changes while the renewal is being stored", async () => {
  const home = await TestHome.start();
  await home.create(when(is("door", "closed"), set("pump", "on")));
  await home.stop(SHED);
  await home.call(deleteRule, { name: "rule", allowPending: true });
  const changes = home.node(HOUSE).documents.mesh.collection(changesCollection);
  const [before] = changes.all();
  home.otherFilesOf(HOUSE).beforeWrite = async () => {
    home.otherFilesOf(HOUSE).beforeWrite = () => {};
    if (before !== undefined) await changes.put("unrelated", before);
    await sleep(home.clock, 100);
  };
  const source = home.peer(HOUSE).features.rules.signedRecords?.find(({ kind }) => kind === "rule-change");
  const [record] = (await source?.list()) ?? [];

  await home.run(record?.keep(home.as("bob")) ?? Promise.resolve());
  await home.clock.advance(1_000);

  expect(changes.get("rule")).toMatchObject({ version: before?.version });
  expect(changes.get("rule")?.signature).not.toBe(before?.signature);
});
