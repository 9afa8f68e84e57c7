import { DryRunPassed, implement, procedure } from "@pi-controller/procedures";
import { defineResource } from "@pi-controller/procedures/resource";
import { sleep } from "@pi-controller/runtime";
import { defineManifest, MeshError, type NodeId, writableByOperators } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import * as z from "zod";
import { stateMap } from "../../state/index.ts";
import { ForgedEdits, refusal, TestMesh } from "../../testing/index.ts";
import { appliedSchema, type Delivery, OnNodes, ResourceStore, withResources } from "../index.ts";

const signs = defineResource({
  kind: "signs",
  noun: "sign",
  limit: 300,
  spec: z.strictObject({ name: z.string(), text: z.string(), on: z.array(z.string()) }),
});
type Sign = z.infer<typeof signs.spec>;

async function deliver(delivery: Delivery<Sign>): Promise<ReadonlyMap<NodeId, unknown>> {
  await delivery.check();
  await delivery.store();
  return delivery.send();
}

const manifest = defineManifest({
  name: "signs",
  resources: { signs: writableByOperators },
  stateFiles: {
    applied: { name: "signs-applied.json", backup: { omitted: "derived" }, whenFull: "spill", ifLost: "" },
  },
});
const checkAtNode = procedure({
  name: "signs.check-at-node",
  summary: "Check a sign",
  input: z.strictObject({ node: z.string() }),
  output: z.null(),
  right: "authenticated",
  effect: "read",
  at: ({ node }) => node,
});

const idOf = (name: string): NodeId => `node-id-${name}`;
const nameOf = (node: NodeId): string => node.slice(-1);

async function start({ appliesOnce = true } = {}) {
  /** By node and name. All nodes can read it, as if it were published. */
  const shown = new Map<string, string>();
  const applications: string[] = [];
  const broken = new Set<string>();
  /** Each runs once, after a node has found its display broken. */
  const beforeFailure: (() => void)[] = [];
  const mesh = new TestMesh({
    manifests: [manifest],
    features: ({ state, ...context }) => {
      const self = nameOf(context.nodes.self);
      const requireWorking = (): void => {
        if (!broken.has(self)) return;
        beforeFailure.shift()?.();
        throw new MeshError("FAILED_PRECONDITION", "Its display is broken");
      };
      const store = new ResourceStore(context, signs);
      const onNodes = new OnNodes<Sign>(store, {
        nodesOf: ({ on }) => on.map(idOf),
        heldAt: (node, id) => shown.get(`${nameOf(node)}/${id}`),
        checkAt: (node, _id, _spec, call) => context.calls.call(checkAtNode, { node }, call),
        async apply({ id, spec }) {
          requireWorking();
          applications.push(`${self}/${id}`);
          if (spec?.on.includes(self)) shown.set(`${self}/${id}`, spec.text);
          else shown.delete(`${self}/${id}`);
          return shown.get(`${self}/${id}`) ?? null;
        },
        answerOf: async (id) => shown.get(`${self}/${id}`),
        ...(appliesOnce && { applied: state.open("applied", stateMap(appliedSchema)) }),
      });
      const procedures = [...onNodes.procedures, implement(checkAtNode, requireWorking)];
      return { signs: withResources([store], { onNodes, store, procedures, services: [onNodes] }) };
    },
  });
  await mesh.add(...["a", "b", "c"].map((name) => ({ name, id: idOf(name) })));
  const at = (node: string) => mesh.peer(node).features.signs.onNodes;
  const settle = () => mesh.clock.advance(5_000);
  const save = (
    text: string | undefined,
    on = ["b"],
    { from = "a", isDryRun = false, mayWait = false } = {},
  ) => {
    const call = { ...mesh.caller({ at: from }), ...(isDryRun && { isDryRun }) };
    const spec = text === undefined ? undefined : { name: "door", text, on };
    return mesh.run(deliver(at(from).delivery("door", spec, call, { mayWaitFor: () => mayWait })));
  };
  return {
    applications,
    at,
    beforeFailure,
    broken,
    mesh,
    save,
    settle,
    shown: () => Object.fromEntries(shown),
    own: shown,
  };
}

describe("a save", () => {
  it("resolves with the answers of its nodes once they have applied it", async () => {
    const { at, save } = await start();
    expect([...(await save("open", ["a", "b"])).values()]).toEqual(["open", "open"]);
    expect(at("a").problems()).toEqual([]);
  });

  it("stores nothing if a node refuses it", async () => {
    const { at, broken, save } = await start();
    broken.add("b");
    await expect(save("open", ["a", "b"])).rejects.toThrow(
      "b did not accept the sign, so nothing was changed",
    );
    expect(at("a").all()).toEqual([]);
  });

  it("asks the nodes in a dry run, and stores nothing", async () => {
    const { at, broken, save } = await start();
    await expect(save("open", ["b"], { isDryRun: true })).rejects.toThrow(DryRunPassed);
    broken.add("b");
    await expect(save("open", ["b"], { isDryRun: true })).rejects.toThrow("Its display is broken");
    expect(at("a").all()).toEqual([]);
  });

  it("is refused for an absent node unless it may wait", async () => {
    const { mesh, save } = await start();
    await mesh.stop("b");
    await expect(save("open")).rejects.toThrow(refusal("UNAVAILABLE", "b is down, so nothing was changed"));
  });

  it("is a problem until its absent node has applied it", async () => {
    const { at, mesh, save, settle, shown } = await start();
    await mesh.stop("b");
    await save("open", ["b"], { mayWait: true });
    expect(at("a").problems()).toMatchObject([{ text: "Changing the sign is pending on b." }]);
    await mesh.start("b");
    await settle();
    expect([shown(), at("a").problems()]).toEqual([{ "b/door": "open" }, []]);
  });

  it("makes a node let go that it no longer names", async () => {
    const { applications, save, shown } = await start();
    await save("open", ["b"]);
    await save("open", ["c"]);
    expect([shown(), applications.length]).toEqual([{ "c/door": "open" }, 3]);
  });

  it("shares its writes with concurrent ones", async () => {
    const { at, mesh } = await start();
    const write = vi.spyOn(mesh.node("a").ownEdits, "write").mockImplementation(() => sleep(mesh.clock, 20));
    const saves = Array.from({ length: 20 }, (_, index) => {
      const spec = { name: `sign-${index}`, text: "open", on: ["a"] };
      return deliver(at("a").delivery(spec.name, spec, mesh.caller({ at: "a" }), {}));
    });
    await mesh.run(Promise.all(saves));
    expect([at("a").all().length, write.mock.calls.length]).toEqual([20, 2]);
  });

  it("is applied again if it changes nothing", async () => {
    const { applications, save } = await start();
    await save("open");
    await save("open");
    expect(applications).toEqual(["b/door", "b/door"]);
  });
});

describe("a node", () => {
  it("keeps the old version of an edit that fails, and applies the edit once the cause has gone", async () => {
    const { at, broken, mesh, save, settle, shown } = await start();
    await save("open");
    await mesh.stop("b");
    await save("closed", ["b"], { mayWait: true });
    broken.add("b");
    await mesh.start("b");
    await settle();
    expect([shown(), at("c").problems()]).toMatchObject([
      { "b/door": "open" },
      [
        {
          title: "The sign door has a change that failed",
          text: expect.stringContaining("display is broken"),
        },
      ],
    ]);
    broken.clear();
    at("b").retryUnfinished();
    await settle();
    expect([shown(), at("c").problems()]).toEqual([{ "b/door": "closed" }, []]);
  });

  it("tries an edit again whose cause of failure has gone during the attempt", async () => {
    const { at, beforeFailure, broken, mesh, save, settle, shown } = await start();
    await save("open");
    await settle();
    broken.add("b");
    beforeFailure.push(() => {
      broken.clear();
      at("b").retryUnfinished();
    });
    const { store } = mesh.peer("a").features.signs;
    await mesh.run(
      store.put("door", { name: "door", text: "closed", on: ["b"] }, mesh.caller({ at: "a" }), {}),
    );
    await settle();
    expect(shown()).toEqual({ "b/door": "closed" });
  });

  it("looks at no resource for a retry while all edits are applied", async () => {
    const { at, mesh, save, settle } = await start();
    await save("open");
    await settle();
    const ids = vi.spyOn(mesh.peer("b").features.signs.store.log, "ids");
    at("b").retryUnfinished();
    await settle();
    expect(ids).not.toHaveBeenCalled();
  });

  it.each([
    ["does not apply an edit", true, false],
    ["without the file of applied edits applies an edit", false, true],
  ])("%s again after a restart", async (_what, appliesOnce, isRepeated) => {
    const { applications, mesh, save, settle } = await start({ appliesOnce });
    await save("open");
    await settle();
    applications.length = 0;
    await mesh.restart("b");
    await settle();
    expect(applications.length > 0).toBe(isRepeated);
  });

  it("applies an edit that it is sent, although it cannot store that", async () => {
    const { at, mesh, save, shown } = await start();
    await save("open", ["a"]);
    await mesh.clock.advance(1_000);
    mesh.partition(["b"]);
    await save("closed", ["b"], { mayWait: true });
    const records = [JSON.stringify(at("a").wanted("door")?.edit.record)];
    const delivery = at("b").procedures.find(({ definition }) => definition.name === "signs.apply-at-node");
    mesh.node("b").ownEdits.writeError = new Error("The disk is full");
    await mesh.run(Promise.resolve(delivery?.run({ node: idOf("b"), records }, mesh.caller({ at: "b" }))));
    expect(shown()).toEqual({ "b/door": "closed" });
  });

  it("writes an edit that it was sent into the document, if its author's node dies first", async () => {
    const { at, mesh, save, settle } = await start();
    await save("open");
    await settle();
    mesh.partition(["a"]);
    await save("closed", ["b"], { mayWait: true });
    const records = [JSON.stringify(at("a").wanted("door")?.edit.record)];
    await mesh.stop("a");
    const delivery = at("b").procedures.find(({ definition }) => definition.name === "signs.apply-at-node");
    await mesh.run(Promise.resolve(delivery?.run({ node: idOf("b"), records }, mesh.caller({ at: "b" }))));
    await settle();
    expect(at("c").wanted("door")?.spec?.text).toBe("closed");
  });

  it("reports a forged edit as failed, and does not apply it", async () => {
    const { at, mesh, save, settle, shown } = await start();
    await save("open");
    const forger = new ForgedEdits(mesh.node("c"), "signs");
    const { edit } = at("a").wanted("door") ?? expect.unreachable();
    const forged = forger.altered(edit, { version: edit.version + 1, content: null });
    await mesh.run(forger.put(forged));
    await settle();
    expect([shown(), at("a").waitingFor(at("a").wantedWith(forged))]).toMatchObject([
      { "b/door": "open" },
      [{ node: idOf("b"), state: "failed" }],
    ]);
  });

  it("has nothing to do when a conflict is discarded", async () => {
    const { applications, at, mesh, save, settle } = await start();
    mesh.partition(["c"]);
    await save("closed", ["b"], { from: "c", mayWait: true });
    await settle();
    await save("open");
    mesh.heal();
    await settle();
    const [conflict] = (await mesh.peer("a").features.signs.conflicts?.()) ?? [];
    await mesh.run(conflict?.discard(mesh.caller({ at: "a" })) ?? expect.unreachable());
    await settle();
    expect([applications, at("a").problems()]).toEqual([["b/door"], []]);
  });
});

describe("a resource that a node had before its first edit", () => {
  it("is deleted by an edit that has waited during 200 other deletions", async () => {
    const { at, mesh, own, save, settle, shown } = await start();
    own.set("b/door", "old");
    await mesh.stop("b");
    await save(undefined, [], { mayWait: true });
    await settle();
    const call = mesh.caller({ at: "a" });
    for (let index = 0; index < 202; index++)
      await mesh.run(at("a").store.put(`sign-${index}`, undefined, call, { holders: {} }));
    await mesh.stop("c");
    await mesh.start("b");
    await settle();
    expect(shown()).toEqual({});
  });

  it("is not deleted by undoing that edit", async () => {
    const { mesh, own, save } = await start();
    own.set("b/door", "old");
    await save("open");
    await expect(mesh.call(signs.procedures.undo, { name: "door" })).rejects.toThrow("is not in the history");
  });
});
