import { mkdirSync, renameSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { defineManifest } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { openedAt, TestMesh } from "../testing/index.ts";
import { digestOfSecret, type Placement, Secrets, sealedCopiesCollection, secretsFormat } from "./index.ts";
import { receiptsCollection } from "./receipts.ts";

const manifest = defineManifest({
  name: "keys",
  stateFiles: {
    keys: { name: "keys", backup: { part: "keys" }, whenFull: "refuse", isSealed: true, ifLost: "" },
  },
  vaultSubject: "keys",
});
const text = `hunter2 ${"salt".repeat(20)}`;
const digest = digestOfSecret(text);
const receipts = receiptsCollection("keys");
const OPENED = [{ digest, content: btoa(text) }];
const HOUR_MS = 3_600_000;

async function start(...names: string[]) {
  /** Stands for the signed record, which the nodes in `unaware` lack. */
  const record: { placement?: Placement | undefined; unaware: string } = { unaware: "" };
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context, { node }) {
      const secrets = new Secrets(context, {
        name: "keys",
        file: context.state.open("keys", secretsFormat),
        placementOf: () => (record.unaware.includes(node.name) ? undefined : record.placement),
        mayFetch: async (_node, _secret, reason) => reason === "good",
      });
      return { keys: { secrets, services: [secrets] } };
    },
  });
  await mesh.add(...names);
  const at = (name: string) => mesh.peer(name).features.keys.secrets;
  async function wait(delayMs = 60_000): Promise<void> {
    await mesh.clock.advance(delayMs);
    await mesh.clock.advance(60_000);
  }
  return {
    ...{ at, mesh, record, wait },
    add: (placement: Placement = {}) =>
      mesh.run(at("a").add({ text }, async () => void (record.placement = placement))),
    holders: () =>
      mesh.peers.flatMap(({ node }) => (at(node.name).get(digest) === undefined ? [] : node.name)).join(""),
  };
}

it("has no timer and no record on a node without secrets", async () => {
  const { mesh, wait } = await start("a");
  await wait();
  expect([mesh.clock.pendingTimers, mesh.node("a").documents.own.collection(receipts).all()]).toEqual([
    0,
    [],
  ]);
});

it("has a secret on three nodes once it is added", async () => {
  const { add, holders } = await start("a", "b", "c", "d", "e");
  await add();
  expect(holders()).toHaveLength(3);
});

it("gives a secret to a recipient that was off", async () => {
  const { add, holders, mesh, wait } = await start("a", "b", "c");
  mesh.crash("c");
  await add({ recipients: [mesh.node("c").id], copies: 0 });
  expect(holders()).toBe("a");
  await mesh.start("c");
  await wait();
  expect(holders()).toBe("c");
});

it("moves no secret to a node that joins", async () => {
  const { add, holders, mesh, wait } = await start("a", "b", "c");
  await add();
  await mesh.add("d", "e", "f", "g");
  await wait();
  expect(holders()).toBe("abc");
});

it("replaces a holder that has left the mesh", async () => {
  const { add, holders, mesh, wait } = await start("a", "b", "c");
  await add();
  await mesh.add("d");
  await mesh.remove("a");
  await wait();
  expect(holders()).toBe("bcd");
});

it("has a fourth holder only while one has been down for six hours", async () => {
  const { add, holders, mesh, wait } = await start("a", "b", "c", "d", "e");
  await add();
  mesh.crash("a");
  await wait(5 * HOUR_MS);
  expect(holders()).toHaveLength(2);
  await wait(HOUR_MS);
  expect(holders()).toHaveLength(3);
  await mesh.start("a");
  await wait();
  expect(holders()).toHaveLength(3);
});

it("stores an offered secret only once a record names it", async () => {
  const { add, holders, record, wait } = await start("a", "b");
  record.unaware = "b";
  await add();
  await wait();
  expect(holders()).toBe("a");
  record.unaware = "";
  await wait();
  expect(holders()).toBe("ab");
});

it("erases a secret that no record names, but only after catching up", async () => {
  const { add, holders, mesh, record, wait } = await start("a");
  await add();
  record.placement = undefined;
  await mesh.restart("a", { catchUpMs: 10_000 });
  await mesh.clock.advance(5_000);
  expect(holders()).toBe("a");
  await wait();
  expect(holders()).toBe("");
});

it("erases a new secret whose record could not be saved", async () => {
  const { at, holders, mesh, wait } = await start("a");
  await expect(mesh.run(at("a").add({ text }, () => Promise.reject(new Error("Full"))))).rejects.toThrow();
  await wait();
  expect(holders()).toBe("");
});

it("ignores copied receipts", async () => {
  const { add, at, holders, mesh, wait } = await start("a", "b", "c");
  await add();
  await mesh.add("x", "y", "z");
  const receipt = mesh.node("a").documents.own.collection(receipts).get(digest) ?? expect.unreachable();
  for (const name of "xyz") {
    await mesh.run(at(name).stop());
    await mesh.node(name).documents.own.collection(receipts).put(digest, receipt);
  }
  await wait();
  expect([holders(), at("a").holdersOf(digest).length]).toEqual(["abc", 3]);
});

it.each(["changed", "deleted"])("publishes a receipt again that a member has %s", async (how) => {
  const { add, mesh, wait } = await start("a", "b");
  await add();
  await wait();
  const own = mesh.node("a").documents.own.collection(receipts);
  const receipt = own.get(digest) ?? expect.unreachable();
  await (how === "deleted" ? own.delete(digest) : own.put(digest, { ...receipt, proof: digest }));
  await wait();
  expect(own.get(digest)).toEqual(receipt);
});

it("has a sealed copy of a secret for as long as a record names it", async () => {
  const { add, at, mesh, record, wait } = await start("a", "b");
  await add();
  await wait();
  expect(openedAt(mesh.node("b"))).toEqual(OPENED);
  record.placement = undefined;
  at("b").update();
  await wait();
  expect(openedAt(mesh.node("b"))).toEqual([]);
});

it("seals a secret again for a new kit, but not after a restart", async () => {
  const { add, mesh, wait } = await start("a");
  const copies = () => mesh.node("a").documents.own.collection(sealedCopiesCollection).all();
  await add();
  await wait();
  const first = copies();
  await mesh.restart("a");
  await wait();
  expect(copies()).toEqual(first);
  mesh.peer("a").recoveryKeys.replaceKit("second kit");
  await wait();
  expect(copies()).toMatchObject([{ kits: ["second kit"] }]);
});

it.each(["changed", "replaced by its own", "deleted"])(
  "seals a copy again that a member has %s",
  async (how) => {
    const { add, mesh, wait } = await start("a", "b");
    await add();
    await wait();
    const copiesAt = (name: string) => mesh.node(name).documents.own.collection(sealedCopiesCollection);
    const copy = copiesAt(how === "changed" ? "a" : "b").get(digest) ?? expect.unreachable();
    const forged = how === "changed" ? { ...copy, content: "forged" } : copy;
    await (how === "deleted" ? copiesAt("a").delete(digest) : copiesAt("a").put(digest, forged));
    await wait();
    expect(copiesAt("a").get(digest)).not.toEqual(forged);
    expect(openedAt(mesh.node("a"))).toEqual(OPENED);
  },
);

it("does not count a node as a holder while it cannot read its file", async () => {
  const { add, at, mesh, wait } = await start("a", "b");
  await add();
  await wait();
  const path = join(mesh.node("a").directory, "keys");
  renameSync(path, `${path}.away`);
  mkdirSync(path);
  await mesh.restart("a");
  await wait();
  expect(at("b").holdersOf(digest)).toEqual([mesh.node("b").id]);
});

it("hands a secret to another node only for a reason that the feature accepts", async () => {
  const { add, at, mesh } = await start("a", "b");
  await add({ copies: 1 });
  const fetch = (reason: string) => mesh.run(at("b").fetch(digest, [mesh.node("a").id], () => reason));
  await expect(fetch("bad")).rejects.toThrow("a: Could not confirm");
  expect(await fetch("good")).toEqual({ text });
});

it("keeps a secret through a read error of its file", async () => {
  const { add, at, holders, mesh, wait } = await start("a");
  await add();
  const path = join(mesh.node("a").directory, "keys");
  renameSync(path, `${path}.away`);
  mkdirSync(path);
  await mesh.restart("a");
  await wait();
  await expect(mesh.run(at("a").load())).rejects.toMatchObject({ code: "UNAVAILABLE" });
  expect(openedAt(mesh.node("a"))).toEqual(OPENED);
  rmdirSync(path);
  renameSync(`${path}.away`, path);
  await wait();
  expect(holders()).toBe("a");
});
