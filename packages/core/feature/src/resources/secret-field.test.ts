import { DryRunPassed } from "@pi-controller/procedures";
import { defineResource } from "@pi-controller/procedures/resource";
import { adminOnly, defineManifest } from "@pi-controller/schema";
import { expect, it } from "vitest";
import * as z from "zod";
import { secretsFormat } from "../secrets/index.ts";
import { TestMesh } from "../testing/index.ts";
import { applyAll, restoreRequest, savedBy } from "../testing/recovery.ts";
import { openedAt } from "../testing/test-recovery-keys.ts";
import { ResourceStore, withResources } from "./index.ts";

const logins = defineResource({
  kind: "logins",
  noun: "login",
  limit: 5,
  spec: z.strictObject({ name: z.string(), host: z.string().default("nas"), key: z.string().nullish() }),
  secret: "key",
});
const { procedures } = logins;
const manifest = defineManifest({
  name: "logins",
  resources: { logins: adminOnly },
  stateFiles: {
    keys: { name: "keys", backup: { part: "logins" }, whenFull: "refuse", isSealed: true, ifLost: "" },
  },
  vaultSubject: "logins",
});
const name = "mine";

async function start() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const secret = { context, file: context.state.open("keys", secretsFormat) };
      const store = new ResourceStore(context, logins, { secret });
      return { logins: withResources([store], { store }) };
    },
  });
  await mesh.add("a", "b");
  const at = (node: string) => mesh.peer(node).features.logins;
  const settle = () => mesh.clock.advance(20_000);
  async function save(node: string, spec: Partial<z.input<typeof logins.spec>>) {
    const answer = await mesh.call(procedures.set, { name, ...spec }, { at: node });
    await settle();
    return answer;
  }
  await save("a", { key: "hunter-1" });
  const part = at("a").backupParts?.[0] ?? expect.unreachable();
  return {
    ...{ at, mesh, part, save, settle },
    keyAt: (node: string, which = name) =>
      at(node).store.secret?.reveal(at(node).store.require(which).spec).key,
    cardOf: (node: string) => JSON.stringify(at(node).store.secret?.secrets.all()).match(/hunter-\d/g),
    compare: async (saved: unknown, secrets: ReturnType<typeof openedAt>) => {
      const request = restoreRequest(
        { calls: mesh.peer("a").dispatcher, context: mesh.caller() },
        {},
        { secrets },
      );
      return (await part.compare?.(saved, request))?.differences ?? [];
    },
  };
}

async function withConflict() {
  const world = await start();
  world.mesh.partition(["b"]);
  await world.save("b", { key: "hunter-2" });
  await world.save("a", { key: "hunter-3" });
  return world;
}

it("shows a secret in no answer, history, conflict, document, backup or log", async () => {
  const { at, mesh, part, save, settle } = await withConflict();
  mesh.heal();
  await settle();
  const traces = JSON.stringify([
    await at("a").conflicts?.(),
    await save("a", { key: "hunter-4" }),
    await mesh.call(procedures.list, {}),
    await mesh.call(procedures.history, { name }),
    await savedBy(part),
    mesh.node("a").replica.versions(),
    mesh.node("a").ownEdits.rows,
    mesh.problems,
  ]);
  expect(traces).toContain("overruled");
  expect(traces).not.toContain("hunter");
});

it("keeps a secret that a save leaves out", async () => {
  const { keyAt, save } = await start();
  expect(await save("b", { host: "attic" })).toEqual({ name, host: "attic" });
  expect(keyAt("a")).toBe("hunter-1");
});

it("makes no revision when the same secret is saved again", async () => {
  const { at, save } = await start();
  await save("b", { key: "hunter-1" });
  expect(at("a").store.require(name).revision).toBe(1);
});

it.each([
  ["hunter-2", ["hunter-2"]],
  [null, null],
])("erases the previous secret when the field is set to %s", async (key, left) => {
  const { cardOf, save } = await start();
  await save("a", { key });
  expect(cardOf("b")).toEqual(left);
});

it("stores no secret in a dry run", async () => {
  const { at, mesh } = await start();
  let changes = 0;
  at("a").store.secret?.secrets.observe(() => changes++);
  const check = mesh.call(procedures.set, { name, key: "hunter-2" }, { context: { isDryRun: true } });
  await expect(check).rejects.toThrow(DryRunPassed);
  expect(changes).toBe(0);
});

it("refuses to undo the change of a secret", async () => {
  const { mesh, save } = await start();
  await save("a", { key: "hunter-2" });
  await expect(mesh.call(procedures.undo, { name })).rejects.toThrow("has been erased");
});

it("says in the list of deletions and at an undo that a deletion has erased the secret", async () => {
  const { at, mesh, save } = await start();
  await save("a", { name: "open" });
  for (const each of [name, "open"]) await mesh.call(procedures.delete, { name: each });
  const remedy = "Deleting the login erased its secret, so it has to be set up again";
  const listed = (await at("a").deletions?.(mesh.caller().requester)) ?? [];
  expect(Object.fromEntries(listed.map((each) => [each.title, each.remedy]))).toStrictEqual({
    [name]: remedy,
    open: undefined,
  });
  await expect(mesh.call(procedures.undo, { name })).rejects.toThrow(remedy);
  expect(await mesh.call(procedures.undo, { name: "open" })).toMatchObject({ spec: { name: "open" } });
});

it("restores a lost edit with its secret", async () => {
  const { at, cardOf, mesh, settle } = await withConflict();
  mesh.heal();
  await settle();
  const [conflict] = (await at("a").conflicts?.()) ?? [];
  await mesh.run(Promise.resolve(conflict?.restore?.(mesh.caller(), undefined)));
  await settle();
  expect([cardOf("a"), cardOf("b")]).toEqual([["hunter-2"], ["hunter-2"]]);
});

it("restores no lost edit while no running node has its secret", async () => {
  const { at, mesh, settle } = await withConflict();
  mesh.crash("b");
  mesh.mergeDocuments();
  await settle();
  const [conflict] = (await at("a").conflicts?.()) ?? [];
  const restore = Promise.resolve(conflict?.restore?.(mesh.caller(), undefined));
  await expect(mesh.run(restore)).rejects.toThrow("No running node has the secret");
});

it("does not lend a secret to another resource whose edit names its digest", async () => {
  const { at, keyAt, mesh } = await start();
  const { store } = at("a");
  const content = { ...store.require(name).spec, name: "theirs" };
  const draft = { part: "", content, heads: [], replaces: [], rank: "usual" } as const;
  await mesh.run(store.log.commit({ id: "theirs", name: "theirs" }, [draft], mesh.caller()));
  expect(keyAt("a", "theirs")).toBeUndefined();
});

it("restores only the genuine copy of a secret from a backup, and only once", async () => {
  const { compare, keyAt, mesh, part, save } = await start();
  const [saved, copies] = [await savedBy(part), openedAt(mesh.node("a"))];
  const forged = copies.map(({ digest }) => ({ digest, content: btoa('["","forged"]') }));
  await save("a", { key: "hunter-2" });
  await mesh.run(applyAll(await compare(saved, [...forged, ...copies])));
  expect([keyAt("a"), await compare(saved, copies)]).toEqual(["hunter-1", []]);
});

it("keeps the present secret if a backup lacks its own, and says so", async () => {
  const { compare, keyAt, mesh, part, save } = await start();
  const saved = await savedBy(part);
  await save("a", { host: "attic", key: "hunter-2" });
  const differences = await compare(saved, []);
  await mesh.run(applyAll(differences));
  expect([differences[0]?.caveat, keyAt("a")]).toEqual([
    expect.stringContaining("without its secret"),
    "hunter-2",
  ]);
});
