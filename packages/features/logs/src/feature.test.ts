// The virtual clock does not wait for `import()`.
import "./components.ts";
import { hash } from "node:crypto";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeFormer, describeKind } from "@pi-controller/feature/testing/kind-contract";
import { expect, it } from "vitest";
import * as z from "zod";
import { disableForwarding, getForwarding, logForwarding, setForwarding } from "./contract/index.ts";
import { type LogsContext, logsFeature } from "./feature.ts";
import { checkpointFormat } from "./forwarding/checkpoint.ts";
import { inspectForwarder } from "./forwarding/records.ts";
import { manifest } from "./manifest.ts";

const to = (name: string) => ({ host: `${name}.invalid`, transport: "tcp" }) as const;
const signedText = (revision: number, name: string) =>
  `{"kind":"log forwarding","revision":${revision},"settings":${JSON.stringify(to(name))}}`;
const decisions = { name: "log-forwarding", schema: z.looseObject({}) };

async function startMesh() {
  const mesh = new TestMesh({
    manifests: [manifest],
    // A simulated node connects to no other host.
    features: (context) => ({
      logs: logsFeature({ ...context, isSimulated: true } as unknown as LogsContext),
    }),
  });
  await mesh.add("a", "b");
  return mesh;
}

describeKind(logForwarding, async () => ({
  mesh: await startMesh(),
  specs: [to("one"), to("two"), to("three")],
}));

describeFormer(logForwarding, async () => ({
  mesh: await startMesh(),
  key: "7",
  record: { revision: 7, settings: to("nas"), replaced: [] },
  signed: signedText(7, "nas"),
  forged: { settings: to("thief") },
  spec: to("nas"),
  backup: to("nas"),
}));

it("lists the decisions of 0.4.0 that the winner has not replaced as conflicts", async () => {
  const mesh = await startMesh();
  const records = mesh.node("a").documents.mesh.collection(decisions);
  for (const [revision, name] of [
    [5, "replaced"],
    [6, "lost"],
    [7, "winner"],
  ] as const) {
    const signature = `ada/${hash("sha256", signedText(revision, name))}`;
    await mesh.run(records.put(String(revision), { revision, settings: to(name), replaced: [5], signature }));
  }
  await mesh.clock.advance(1_000);
  expect(await mesh.peer("b").features.logs.conflicts?.()).toMatchObject([{ lost: { content: to("lost") } }]);
});

it("ignores a decision of 0.4.0 that is older than one which the node had applied, until a user saves it again", async () => {
  const mesh = await startMesh();
  const stateOfB = async () => (await mesh.call(inspectForwarder, { node: mesh.node("b").id })).state;
  const checkpoint = mesh.peer("b").contextOf(manifest).state.open("checkpoint", checkpointFormat);
  await mesh.run(checkpoint.set({ revision: 8 }));
  await mesh.restart("b");
  const record = {
    revision: 7,
    settings: to("nas"),
    signature: `ada/${hash("sha256", signedText(7, "nas"))}`,
  };
  await mesh.run(mesh.node("a").documents.mesh.collection(decisions).put("7", record));
  await mesh.clock.advance(1_000);
  expect(await stateOfB()).toBe("off");

  await mesh.call(setForwarding, to("nas"), { at: "b" });
  expect(await mesh.call(getForwarding, {}, { at: "b" })).toEqual({ settings: to("nas") });
});

it("reports settings that it cannot verify", async () => {
  const mesh = await startMesh();
  const records = mesh.node("a").documents.mesh.collection(decisions);
  await mesh.run(records.put("7", { revision: 7, settings: to("thief"), signature: "forged" }));
  await mesh.clock.advance(1_000);
  expect(await mesh.call(inspectForwarder, { node: mesh.node("b").id })).toMatchObject({
    state: "unverified",
  });
});

it("after a split, log forwarding stays off against a later edit", async () => {
  const mesh = await startMesh();
  await mesh.call(setForwarding, to("one"), { at: "a" });
  await mesh.clock.advance(1_000);
  mesh.partition(["b"]);
  await mesh.call(disableForwarding, {}, { at: "a" });
  await mesh.clock.advance(1_000);
  await mesh.call(setForwarding, to("two"), { at: "b" });
  mesh.heal();
  await mesh.clock.advance(1_000);
  expect(await mesh.call(getForwarding, {}, { at: "b" })).toEqual({ settings: null });
});

it.each([
  [
    "tls",
    "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----",
    "ca: must be one or more certificates",
  ],
  ["tls", "-----BEGIN PRIVATE KEY-----", "ca: must not contain a private key"],
  ["tcp", "anything", "ca: requires the tls transport"],
] as const)("rejects an invalid CA for %s", async (transport, ca, problem) => {
  const mesh = await startMesh();
  await expect(mesh.call(setForwarding, { ...to("nas"), transport, ca })).rejects.toThrow(problem);
});
