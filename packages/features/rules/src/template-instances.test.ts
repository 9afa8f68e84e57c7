import { MINUTE_MS } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { is, set, when } from "./testing/sample-rules.ts";
import { HOUSE, TestHome } from "./testing/test-home.ts";

const name = "rule";

it("a template's renewal does not undo a concurrent stop of its rule", async () => {
  const home = await TestHome.start();
  const instances = await home.peer(HOUSE).features.rules.forTemplates();
  const authorOf = async (user: string) => {
    const call = home.as(user);
    const signature = await call.signIntent("0".repeat(64), MINUTE_MS);
    return { requester: call.requester, signature, template: "hall" };
  };
  const [ada, bob] = [await authorOf("ada"), await authorOf("bob")];
  const entry = { name, ...when(is("door", "closed"), set("lamp", "on")) };
  const [instance = expect.unreachable()] = instances.instancesOf([entry], { renamings: [] });
  await home.run(instances.save(instance, ada));

  await home.run(Promise.allSettled([instances.stop([name], ada), instances.renew(name, bob)]));

  expect(await home.rule()).toMatchObject({ enabled: false });
});
