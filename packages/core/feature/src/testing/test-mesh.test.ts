import { readFileSync } from "node:fs";
import { defineCollection } from "@pi-controller/document";
import { implement, procedure } from "@pi-controller/procedures";
import { repeat, type Service } from "@pi-controller/runtime";
import { defineManifest, eventText, meshEvent, nodeIdSchema, readableByAll } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { stateMap } from "../state/index.ts";
import { TestMesh } from "./test-mesh.ts";

const manifest = defineManifest({
  name: "notes",
  resources: { notes: readableByAll },
  events: { "notes.note.written": meshEvent({ text: z.string() }, ({ text }) => eventText.info(text)) },
  stateFiles: {
    secrets: {
      name: "note-secrets",
      backup: { omitted: "transient" },
      ifLost: "the secrets are lost",
      whenFull: "refuse",
      isSealed: true,
    },
  },
  vaultSubject: "notes",
});
const notes = defineCollection({
  name: "notes",
  backup: { omitted: "transient" },
  schema: z.object({ text: z.string() }),
});
const keepSecret = procedure({
  name: "notes.keep-secret",
  summary: "Stores a secret on a node",
  right: { verb: "update", resource: "notes" },
  effect: "write",
  input: z.object({ node: nodeIdSchema, secret: z.string() }),
  output: z.string(),
  at: ({ node }) => node,
});
const DIGEST = "0".repeat(64);

async function startMesh(...names: string[]) {
  const log: string[] = [];
  const logged = (name: string): Service[] => [
    {
      name,
      start: async () => void log.push(`start ${name}`),
      stop: async () => void log.push(`stop ${name}`),
    },
  ];
  const mesh = new TestMesh({
    manifests: [manifest],
    hasFiles: true,
    features(context) {
      const secrets = context.state.open("secrets", stateMap(z.string()));
      const keep = implement(keepSecret, async ({ secret }, { requester }) => {
        await secrets.set("secret", secret);
        return `${requester.userName} on ${context.nodes.nameOf(context.nodes.self)}`;
      });
      return {
        notes: {
          context,
          secrets,
          procedures: [keep],
          services: logged("late"),
          safetyServices: logged("safety"),
          storageServices: logged("storage"),
          earlyServices: logged("early"),
        },
      };
    },
  });
  await mesh.add(...names);
  const at = (name: string) => mesh.peer(name).features.notes.context;
  const write = (name: string, id: string, text: string) =>
    at(name).documents.mesh.collection(notes).put(id, { text });
  const read = (name: string) =>
    at(name)
      .documents.mesh.collection(notes)
      .all()
      .map(({ text }) => text);
  return { at, log, mesh, read, write };
}

describe("TestMesh", () => {
  it("starts services in the product's order, and stops them in reverse", async () => {
    const { log, mesh } = await startMesh("a");
    await mesh.stop("a");
    const order = ["early", "storage", "safety", "late"];
    expect(log).toEqual([
      ...order.map((name) => `start ${name}`),
      ...order.toReversed().map((name) => `stop ${name}`),
    ]);
  });

  it("forwards a call as its user", async () => {
    const { mesh } = await startMesh("a", "b");
    const input = { node: mesh.node("b").id, secret: "sesame" };
    expect(await mesh.call(keepSecret, input, { user: "bob" })).toBe("bob on b");
  });

  it("gives users who are named after a built-in role only its rights", async () => {
    const { mesh } = await startMesh("a");
    const call = mesh.call(keepSecret, { node: mesh.node("a").id, secret: "" }, { user: "monitor" });
    await expect(call).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  it("stops the clock while a file is written", async () => {
    const { mesh } = await startMesh("a");
    await mesh.call(keepSecret, { node: mesh.node("a").id, secret: "sesame" });
    expect(mesh.clock.monotonic()).toBe(0);
  });

  it("keeps a node's sealed files across a crash", async () => {
    const { mesh } = await startMesh("a");
    await mesh.call(keepSecret, { node: mesh.node("a").id, secret: "sesame" });
    mesh.crash("a");
    await mesh.start("a");
    const { secrets } = mesh.peer("a").features.notes;
    await secrets.load();
    expect(secrets.get("secret")).toBe("sesame");
    expect(readFileSync(`${mesh.node("a").directory}/note-secrets`, "utf8")).not.toContain("sesame");
  });

  it("ends the timers and writes of a crashed peer", async () => {
    const { at, mesh } = await startMesh("a");
    const { clock, documents } = at("a");
    let ticks = 0;
    repeat(
      clock,
      1_000,
      () => {
        ticks++;
      },
      () => expect.unreachable(),
    );
    await mesh.clock.advance(1_500);
    mesh.crash("a");
    await mesh.start("a");
    await mesh.clock.advance(5_000);
    expect(ticks).toBe(1);
    const writing = documents.mesh.collection(notes).put("late", { text: "" });
    await expect(writing).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("keeps records on their side of a partition until it heals", async () => {
    const { mesh, read, write } = await startMesh("a", "b", "c");
    mesh.partition(["a"]);
    await write("a", "shared", "from a");
    await write("b", "shared", "from b");
    expect(["a", "b", "c"].map(read)).toEqual([["from a"], ["from b"], ["from b"]]);
    mesh.heal();
    expect(["a", "b", "c"].map(read)).toEqual([["from b"], ["from b"], ["from b"]]);
  });

  it("shows a restored card's old records until the node has caught up", async () => {
    const { mesh, read, write } = await startMesh("a", "b");
    await write("a", "note", "old");
    const restore = mesh.node("b").copyCard();
    await write("a", "note", "new");
    mesh.crash("b");
    restore();
    await mesh.start("b", { catchUpMs: 1_000 });
    expect(read("b")).toEqual(["old"]);
    await mesh.clock.advance(1_000);
    expect(read("b")).toEqual(["new"]);
  });

  it("reports stops, crashes and partitions to observers of membership", async () => {
    const { at, mesh } = await startMesh("a", "b", "c", "d");
    const { membership } = at("a");
    const changes: string[] = [];
    membership.observe((id) => changes.push(`${membership.nameOf(id)} ${membership.stateOf(id)}`));
    await mesh.stop("b");
    mesh.crash("c");
    mesh.partition(["d"]);
    mesh.heal();
    expect(changes).toEqual(["b left", "c dead", "d dead", "d alive"]);
  });

  it("gossips events to the nodes on the same side of a partition", async () => {
    const { at, mesh } = await startMesh("a", "b", "c");
    const heard: string[] = [];
    for (const name of ["b", "c"]) at(name).events.subscribe("notes.note.written", () => heard.push(name));
    mesh.partition(["c"]);
    at("a").events.emit("notes.note.written", { node: mesh.node("a").id, data: { text: "milk" } });
    await mesh.clock.advance(1_000);
    expect(heard).toEqual(["b"]);
    expect(mesh.events).toMatchObject([{ data: { text: "milk" } }]);
  });

  it("shows added nodes in the roster, and no removed ones", async () => {
    const { at, mesh } = await startMesh("a", "b");
    await mesh.add({ name: "c", labels: { room: "shed" }, board: { cpuCores: 1 } });
    await mesh.remove("b");
    expect(at("a").roster.all()).toMatchObject([
      { name: "a" },
      { name: "c", labels: { room: "shed" }, board: { cpuCores: 1 }, membership: { state: "alive" } },
    ]);
  });

  it("rejects the signatures of a stolen user, and those made on a removed node", async () => {
    const { at, mesh } = await startMesh("a", "b");
    const callers = [mesh.caller(), mesh.caller({ user: "bob" }), mesh.caller({ at: "b" })];
    const signatures = await Promise.all(callers.map((caller) => caller.signIntent(DIGEST, 1_000)));
    mesh.users.removeAsStolen("bob");
    await mesh.remove("b");
    const problems = signatures.map((signature) =>
      at("a").signatures.problemOf({ signature, digest: DIGEST, rights: [] }),
    );
    expect(await Promise.all(problems)).toEqual([undefined, "user-removed", "node-removed"]);
  });

  it("accepts only the signatures that a removed user has made before", async () => {
    const { at, mesh } = await startMesh("a");
    const sign = (validForMs: number) => mesh.caller().signIntent(DIGEST, validForMs);
    const before = await sign(1_000);
    mesh.removeUser("ada");
    const problems = [before, await sign(2_000)].map((signature) =>
      at("a").signatures.problemOf({ signature, digest: DIGEST, rights: [] }),
    );
    expect(await Promise.all(problems)).toEqual([undefined, "user-removed"]);
  });

  it("rejects only the earlier signatures of a user whose logins were ended", async () => {
    const { at, mesh } = await startMesh("a");
    const before = await mesh.caller().signIntent(DIGEST, 1_000);
    mesh.users.endLogins("ada");
    const after = await mesh.caller().signIntent(DIGEST, 1_000);
    const problems = [before, after].map((signature) =>
      at("a").signatures.problemOf({ signature, digest: DIGEST, rights: [] }),
    );
    expect(await Promise.all(problems)).toEqual(["login-ended", undefined]);
  });

  it("forgets the name of a removed node", async () => {
    const { at, mesh } = await startMesh("a", "b");
    await mesh.remove("b");
    expect(at("a").nodes.nameOf("node-id-b")).toBe("node-id-b");
  });

  it("fails instead of hanging when work never ends", async () => {
    const { mesh } = await startMesh("a");
    await expect(mesh.run(new Promise(() => {}))).rejects.toThrow("Still pending");
  });
});
