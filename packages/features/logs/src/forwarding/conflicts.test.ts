// The virtual clock does not wait for `import()`.
import "../components.ts";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { describe, expect, it } from "vitest";
import { disableForwarding, getForwarding, setForwarding } from "../contract/index.ts";
import { type LogsContext, logsFeature } from "../feature.ts";
import { manifest } from "../manifest.ts";

async function start() {
  const mesh = new TestMesh({
    manifests: [manifest],
    // A simulated node connects to no other host.
    features: (context) => ({
      logs: logsFeature({ ...context, isSimulated: true } as unknown as LogsContext),
    }),
  });
  await mesh.add("a", "b", "c");
  return {
    mesh,
    conflicts: async (at: string) => (await mesh.peer(at).features.logs.conflicts?.()) ?? [],
    save: async (at: string, variant: Variant, ifMatch?: string[]) => {
      const options = { at, context: { ifMatch } };
      if (variant === undefined) await mesh.call(disableForwarding, {}, options);
      else await mesh.call(setForwarding, { host: `nas${variant}.invalid` }, options);
      await mesh.clock.advance(1_000);
    },
    read: async (at: string) => {
      const { settings } = await mesh.call(getForwarding, {}, { at });
      return settings === null ? undefined : (Number(settings.host.at(3)) as Variant);
    },
  };
}

describeResourceContract("log forwarding", start);

describe("after a split, log forwarding", () => {
  it("stays off against a later edit", async () => {
    const { mesh, read, save } = await start();
    await save("a", 1);
    mesh.partition(["b"]);
    await save("a", undefined);
    await save("b", 2);
    mesh.heal();
    expect(await read("b")).toBeUndefined();
  });

  it("does not list a replaced edit whose signature the other side has renewed", async () => {
    const { conflicts, mesh, read, save } = await start();
    await save("a", 1);
    mesh.partition(["b"]);
    await save("a", 2);
    await save("a", 3);
    const records = (await mesh.peer("b").features.logs.signedRecords?.[0]?.list()) ?? [];
    expect(records).toHaveLength(1);
    for (const record of records) await mesh.run(record.renew(mesh.caller({ at: "b", user: "bea" })));
    mesh.heal();
    expect([await read("b"), await mesh.run(conflicts("b"))]).toEqual([3, []]);
  });

  it("lists one of two edits that follow a time when it was off, also after another edit", async () => {
    const { conflicts, mesh, save } = await start();
    await save("a", 1);
    await save("a", undefined);
    mesh.partition(["b"]);
    await save("a", 2);
    await save("b", 3);
    mesh.heal();
    await save("c", 4);
    expect(await mesh.run(conflicts("a"))).toHaveLength(1);
  });
});

it("the revision of log forwarding allows one save", async () => {
  const { mesh, save } = await start();
  await save("a", 1);
  const ifMatch: string[] = [];
  await mesh.call(getForwarding, {}, { context: { tell: ({ revision = "" }) => ifMatch.push(revision) } });
  await save("a", 2, ifMatch);
  await expect(save("b", 3, ifMatch)).rejects.toThrow("Log forwarding has changed since you read it");
});
