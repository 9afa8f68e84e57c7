import { AddressBook, encodeJson } from "@pi-controller/mesh";
import { SimulatedNetwork } from "@pi-controller/mesh/simulated";
import { seededRandom, silentLogger, sleep } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type Access, type MembershipState, MeshError, type NodeId } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { type CallContext, implement, type Requester } from "./call-context.ts";
import { Dispatcher } from "./dispatcher.ts";
import type { StreamMessage } from "./following.ts";
import type { AuditedCall } from "./mesh/call-answerer.ts";
import { CALL_METHOD } from "./mesh/call-message.ts";
import { type CallFacts, pollSchema, procedure } from "./procedure.ts";

const HERE = "node-here-00001";
const THERE = "node-there-0001";

const paint = procedure({
  name: "walls.paint",
  summary: "Paint a wall",
  input: z.strictObject({ node: z.string(), colour: z.enum(["red", "blue"]) }),
  output: z.object({ colour: z.string(), by: z.string(), node: z.string() }),
  right: { verb: "update", resource: "jobs", name: "node" },
  at: ({ node }) => node,
  effect: "write",
});

const switchLamp = procedure({
  name: "lamps.switch",
  summary: "Switch a lamp",
  input: z.strictObject({ node: z.string(), isOn: z.boolean() }),
  output: z.null(),
  right: { verb: "update", resource: "jobs" },
  at: ({ node }) => node,
  effect: "write",
  turnsOff: ({ isOn }) => !isOn,
});

const paintBoth = procedure({
  name: "walls.paint-both",
  summary: "Paint the walls of two nodes",
  input: z.strictObject({}),
  output: z.null(),
  right: { verb: "update", resource: "jobs" },
  effect: "write",
});

/** Creates a caller. The user `ada` has all rights; all other users have none. */
const requesterOf = (userName: string): Requester => ({
  userName,
  userId: `user-${userName}`,
  refusal: ({ name }) => (userName === "ada" ? undefined : `${userName} may not paint ${name}`),
});

const contextOf = (userName: string, given: Partial<CallContext> = {}): CallContext => ({
  requester: requesterOf(userName),
  correlationId: "painting",
  idempotencyKey: undefined,
  timeoutMs: 5_000,
  evidence: async (node) => `${userName} to ${node}`,
  signIntent: async () => "signed",
  ...given,
});

async function twoNodes() {
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const hub = new SimulatedNetwork({ clock, random });
  const painted: { readonly node: NodeId; readonly context: CallContext }[] = [];
  const records: AuditedCall[] = [];
  let believed: MembershipState = "alive";
  const listeners = new Set<(node: NodeId) => void>();
  let brush: () => Promise<void> = async () => {};
  const start = async (self: NodeId) => {
    const { network } = hub.createPeer(self, { addressBook: new AddressBook(), logger: silentLogger });
    const dispatcher = new Dispatcher({
      network,
      nodes: {
        all: () => [HERE, THERE],
        nameOf: (node) => node,
        stateOf: () => believed,
        observe(listener) {
          listeners.add(listener);
          return () => void listeners.delete(listener);
        },
      },
      evidence: {
        async verify(text) {
          const [userName = "", node] = text.split(" to ");
          if (node !== self) throw new MeshError("UNAUTHENTICATED", "It is for another node");
          return requesterOf(userName);
        },
      },
      audit: { record: (call) => void records.push(call) },
      clock,
      random,
      logger: silentLogger,
    });
    dispatcher.add([
      implement(paint, async ({ colour, node }, context) => {
        painted.push({ node: self, context });
        await brush();
        return { colour, node, by: context.requester.userName };
      }),
    ]);
    dispatcher.serve();
    await network.start(new AbortController().signal);
    return { network, dispatcher };
  };
  const here = await start(HERE);
  const there = await start(THERE);
  const finish = async <T>(work: Promise<T>): Promise<T> => {
    let isSettled = false;
    const done = work.finally(() => {
      isSettled = true;
    });
    done.catch(() => undefined);
    for (let round = 0; round < 10_000 && !isSettled; round++) await clock.advance(10);
    return done;
  };
  await finish(here.network.dial({ addresses: [hub.addressOf(THERE)] }, 1_000));
  return {
    ...here,
    clock,
    there,
    painted,
    records,
    finish,
    believe: (state: MembershipState) => {
      believed = state;
      for (const listener of listeners) listener(THERE);
    },
    onPaint: (next: () => Promise<void>) => {
      brush = next;
    },
  };
}

describe("a call", () => {
  it("runs on its target node on behalf of the caller", async () => {
    const { dispatcher, finish, painted, records } = await twoNodes();
    const own = await finish(dispatcher.call(paint, { node: HERE, colour: "red" }, contextOf("ada")));
    expect(own).toEqual({ colour: "red", by: "ada", node: HERE });
    const forwarded = await finish(dispatcher.call(paint, { node: THERE, colour: "blue" }, contextOf("ada")));
    expect(forwarded).toEqual({ colour: "blue", by: "ada", node: THERE });
    expect(painted.map(({ node }) => node)).toEqual([HERE, THERE]);
    expect(painted[1]?.context).toMatchObject({ correlationId: "painting" });
    // A node that received a forwarded call cannot create evidence for the caller.
    await expect(painted[1]?.context.evidence(HERE)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    expect(records).toMatchObject([
      { from: HERE, procedure: "walls.paint", target: THERE, outcome: "allowed" },
    ]);
  });

  it("is authorized before its input is validated, both locally and remotely", async () => {
    const { dispatcher, finish, network, painted, records, there } = await twoNodes();
    const refused = { code: "PERMISSION_DENIED", message: `bob may not paint ${THERE}` };
    const bad = { node: THERE, colour: "green" } as unknown as { node: string; colour: "red" };
    await expect(finish(dispatcher.call(paint, bad, contextOf("bob")))).rejects.toMatchObject(refused);
    // The receiving node checks rights itself, even if the sending node allows everything.
    const message = {
      procedure: "walls.paint",
      input: bad,
      evidence: `bob to ${THERE}`,
      correlationId: "",
      idempotencyKey: null,
      timeoutMs: 1_000,
    };
    const ask = (given: object) =>
      finish(network.request(THERE, CALL_METHOD, encodeJson({ ...message, ...given }), { timeoutMs: 1_000 }));
    await expect(ask({})).rejects.toMatchObject(refused);
    await expect(ask({ evidence: `ada to ${HERE}` })).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
    await expect(ask({ evidence: `ada to ${THERE}` })).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      details: { fields: [{ field: "colour" }] },
    });
    const elsewhere = { evidence: `ada to ${THERE}`, input: { node: HERE, colour: "red" } };
    await expect(ask(elsewhere)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    there.dispatcher.add([implement(paintBoth, async () => null)]);
    // A procedure that can run on any node runs on the one that the user is connected to.
    const anywhere = { procedure: "walls.paint-both", evidence: `ada to ${THERE}`, input: {} };
    await expect(ask(anywhere)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    await expect(ask({ procedure: "walls.burn" })).rejects.toMatchObject({ code: "UNIMPLEMENTED" });
    expect(painted).toEqual([]);
    expect(records.map(({ outcome }) => outcome)).toEqual(["denied", "denied", "failed", "failed", "failed"]);
  });

  it("runs only once when repeated with the same idempotency key, on any node", async () => {
    const { dispatcher, finish, painted } = await twoNodes();
    for (const node of [HERE, THERE]) {
      const context = contextOf("ada", { idempotencyKey: "key-00001" });
      const paintIt = () => dispatcher.call(paint, { node, colour: "red" }, context);
      const answers = await finish(Promise.all([paintIt(), paintIt()]));
      expect(answers[0]).toEqual(answers[1]);
    }
    expect(painted.map(({ node }) => node)).toEqual([HERE, THERE]);
  });

  it("runs each of its nested calls only once per idempotency key", async () => {
    const { dispatcher, finish, painted } = await twoNodes();
    dispatcher.add([
      implement(paintBoth, async (_, context) => {
        for (const node of [HERE, HERE, THERE]) {
          await dispatcher.call(paint, { node, colour: "red" }, context);
        }
        await dispatcher.call(paint, { node: HERE, colour: "blue" }, context);
        return null;
      }),
    ]);
    const context = contextOf("ada", { idempotencyKey: "key-00001" });
    await finish(dispatcher.call(paintBoth, {}, context));
    await finish(dispatcher.call(paintBoth, {}, context));
    expect(painted.map(({ node }) => node)).toEqual([HERE, THERE, HERE]);
  });

  it("requires extra rights when its input asks for force or for all users", async () => {
    const { dispatcher, finish } = await twoNodes();
    const scrape = procedure({
      name: "walls.scrape",
      summary: "Scrape the paint off your own walls",
      input: z.strictObject({ force: z.boolean().optional(), all: z.enum(["true"]).optional() }),
      output: z.null(),
      right: "authenticated",
      withForce: { verb: "revoke", resource: "jobs" },
      allUsersRight: { verb: "delete", resource: "jobs" },
    });
    dispatcher.add([implement(scrape, () => {})]);
    const asked: string[] = [];
    const requester = { ...requesterOf("bob"), refusal: ({ verb }: Access) => void asked.push(verb) };
    for (const input of [{}, { force: true }, { all: "true" }, { force: true, all: "true" }] as const) {
      expect(await finish(dispatcher.call(scrape, input, contextOf("bob", { requester })))).toBeNull();
    }
    expect(asked).toEqual(["revoke", "delete", "revoke", "delete"]);
    const refused = dispatcher.call(scrape, { all: "true" }, contextOf("bob"));
    await expect(finish(refused)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  it("reports its own metadata to the edge, but not that of nested calls", async () => {
    const { dispatcher, finish } = await twoNodes();
    const inner = procedure({ ...paintBoth, name: "walls.sand" });
    const seen: unknown[] = [];
    const told: CallFacts[] = [];
    dispatcher.add([
      implement(inner, (_, { ifMatch, tell }) => {
        seen.push(ifMatch, tell);
      }),
      implement(paintBoth, async (_, context) => {
        seen.push(context.ifMatch);
        context.tell?.({ revision: "2" });
        await dispatcher.call(inner, {}, context);
      }),
    ]);
    const context = contextOf("ada", { ifMatch: ["1"], tell: (facts) => void told.push(facts) });
    await finish(dispatcher.call(paintBoth, {}, context));
    expect(seen).toEqual([["1"], undefined, undefined]);
    expect(told).toEqual([{ revision: "2" }]);
  });

  it.each([
    ["read", "The request timed out after 500 ms"],
    ["write", "The request may still take effect: it timed out after 500 ms"],
  ] as const)("says after the timeout of a %s: %s", async (effect, message) => {
    const { dispatcher, finish } = await twoNodes();
    const stuck = { ...paintBoth, effect };
    dispatcher.add([implement(stuck, () => new Promise<null>(() => {}))]);
    const late = dispatcher.call(stuck, {}, contextOf("ada", { timeoutMs: 500 }));
    await expect(finish(late)).rejects.toMatchObject({ message });
  });

  it("has no deadline if it is given a password", async () => {
    const { dispatcher, finish } = await twoNodes();
    const confirmed = { ...paintBoth, input: z.strictObject({ password: z.string().optional() }) };
    const check = Promise.withResolvers<null>();
    dispatcher.add([implement(confirmed, () => check.promise)]);
    const context = contextOf("ada", { timeoutMs: 500 });
    const slow = dispatcher.call(confirmed, { password: "secret" }, context);
    await expect(finish(dispatcher.call(confirmed, {}, context))).rejects.toMatchObject({
      code: "DEADLINE_EXCEEDED",
    });
    check.resolve(null);
    await expect(slow).resolves.toBeNull();
  });

  it("fails when it times out or the target node goes down", async () => {
    const { believe, dispatcher, finish, onPaint } = await twoNodes();
    onPaint(() => new Promise(() => {}));
    for (const node of [HERE, THERE]) {
      const late = dispatcher.call(paint, { node, colour: "red" }, contextOf("ada", { timeoutMs: 500 }));
      await expect(finish(late)).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
    }
    const cut = dispatcher.call(
      paint,
      { node: THERE, colour: "red" },
      contextOf("ada", { timeoutMs: 50_000 }),
    );
    const outcome = expect(finish(cut)).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message: expect.stringContaining("the change may have been made"),
    });
    believe("dead");
    await outcome;
  });

  it("says to upgrade a node that does not know the procedure", async () => {
    const { dispatcher, finish } = await twoNodes();
    const wash = procedure({ ...paint, name: "walls.wash" });
    const washing = dispatcher.call(wash, { node: THERE, colour: "red" }, contextOf("ada"));
    await expect(finish(washing)).rejects.toMatchObject({
      code: "UNIMPLEMENTED",
      message: `${THERE} runs an older version, which cannot do this: upgrade it first`,
      details: { manual: "reference/compatibility#upgrade-it-first", reason: "NODE_TOO_OLD" },
    });
  });

  it("is rejected when too many calls to one node are in flight", async () => {
    const { dispatcher, finish, onPaint } = await twoNodes();
    onPaint(() => new Promise(() => {}));
    const calls = Array.from({ length: 134 }, () =>
      dispatcher.call(paint, { node: THERE, colour: "red" }, contextOf("ada", { timeoutMs: 2_000 })),
    );
    const outcomes = await finish(Promise.allSettled(calls));
    const codes = outcomes.map((each) =>
      each.status === "rejected" ? (each.reason as MeshError).code : "done",
    );
    expect(codes.filter((code) => code === "RESOURCE_EXHAUSTED")).toHaveLength(6);
  });
});

describe("a part of a call", () => {
  const stroke = procedure({ ...paint, name: "walls.stroke", isPart: true });

  it("inherits the call's idempotency key, and is not audited separately", async () => {
    const { dispatcher, finish, records, there } = await twoNodes();
    const keys: unknown[] = [];
    const paintIt = implement(stroke, async ({ colour, node }, { idempotencyKey }) => {
      keys.push(idempotencyKey);
      return { colour, node, by: "" };
    });
    there.dispatcher.add([paintIt]);
    dispatcher.add([
      implement(paintBoth, async (_, context) => {
        await dispatcher.call(stroke, { node: THERE, colour: "red" }, context);
        await dispatcher.call(stroke, { node: THERE, colour: "red" }, context);
      }),
    ]);
    await finish(dispatcher.call(paintBoth, {}, contextOf("ada", { idempotencyKey: "key-00001" })));
    // The procedure itself must ensure that it runs only once.
    expect(keys).toEqual(["key-00001", "key-00001"]);
    expect(records).toEqual([]);
  });
});

describe("a streaming procedure", () => {
  const changes = procedure({
    name: "walls.changes",
    summary: "Follow the colours of a wall",
    input: z.strictObject({ node: z.string().optional(), house: z.string().optional(), ...pollSchema.shape }),
    output: z.object({ cursor: z.string(), changes: z.array(z.string()), coalesced: z.int() }),
    right: { verb: "watch", resource: "jobs", name: "node", namespace: { any: true, field: "house" } },
    at: ({ node }) => node,
    yields: true,
  });

  it("can be followed locally and remotely, polling on behalf of the reader", async () => {
    const { dispatcher, finish, there } = await twoNodes();
    const polls: CallContext[] = [];
    const yielding = implement(changes, async ({ cursor = "0" }, context) => {
      polls.push(context);
      if (cursor === "2") await new Promise((_, reject) => context.signal?.addEventListener("abort", reject));
      return { cursor: `${Number(cursor) + 1}`, changes: cursor === "0" ? [] : ["red"], coalesced: 0 };
    });
    for (const each of [dispatcher, there.dispatcher]) each.add([yielding]);
    for (const node of [undefined, THERE]) {
      const told: StreamMessage<string>[] = [];
      const { promise, resolve } = Promise.withResolvers<void>();
      const reader = {
        tell: (message: StreamMessage<string>) => told.push(message) < 2 || resolve() === undefined,
        ready: () => () => {},
      };
      const following = dispatcher.follow(changes, { node }, contextOf("ada"), reader);
      await finish(promise);
      following.close();
      expect(told).toEqual([
        { kind: "hello", node: node ?? HERE },
        { kind: "changes", changes: ["red"], coalesced: 0 },
      ]);
    }
    expect(polls.every(({ requester, signal }) => requester.userName === "ada" && signal)).toBe(true);
  });

  it("is rejected immediately for a missing right, invalid input or an unknown node", async () => {
    const { dispatcher } = await twoNodes();
    const reader = { tell: () => true, ready: () => () => {} };
    const refused = (input: z.input<typeof changes.input>, user = "ada") => {
      try {
        dispatcher.follow(changes, input, contextOf(user), reader).close();
        return "done";
      } catch (error) {
        return (error as MeshError).code;
      }
    };
    expect(refused({}, "bob")).toBe("PERMISSION_DENIED");
    expect(refused({ limit: 0 })).toBe("INVALID_ARGUMENT");
    expect(refused({ node: "node-of-nobody" })).toBe("NOT_FOUND");
    expect(refused({ node: THERE })).toBe("done");
    const asked: unknown[] = [];
    const requester = {
      ...requesterOf("ada"),
      refusal: ({ namespace }: Access) => void asked.push(namespace),
    };
    for (const input of [{}, { house: "home" }])
      dispatcher.follow(changes, input, contextOf("ada", { requester }), reader).close();
    expect(asked).toEqual([{ any: true, field: "house" }, "home"]);
  });
});

describe("a procedure definition", () => {
  const given = { ...paint, http: { method: "PUT", path: "/api/v2/walls/{node}" } } as const;
  it("throws on load if it is inconsistent", () => {
    expect(() => procedure(given)).not.toThrow();
    expect(() => procedure({ ...given, name: "paint" })).toThrow("a name such as");
    expect(() => procedure({ ...given, http: { method: "PUT", path: "/api/v2/walls/{id}" } })).toThrow("id");
    expect(() => procedure({ ...given, http: { method: "PUT", path: "/api/v2/walls" } })).toThrow("node");
  });
});

describe("a flood of calls to another node", () => {
  /** @returns the codes of the errors among more calls than that node runs at once */
  async function refusalsOf(isOn: boolean, takesMs: number): Promise<Set<unknown>> {
    const { clock, dispatcher, finish, there } = await twoNodes();
    there.dispatcher.add([implement(switchLamp, () => sleep(clock, takesMs).then(() => null))]);
    const calls = Array.from({ length: 400 }, () =>
      dispatcher.call(switchLamp, { node: THERE, isOn }, contextOf("ada")).then(
        () => [],
        (error: unknown) => [(error as MeshError).code],
      ),
    );
    return new Set((await finish(Promise.all(calls))).flat());
  }

  it("is refused beyond the limit if they switch something on", async () => {
    expect(await refusalsOf(true, 500)).toEqual(new Set(["RESOURCE_EXHAUSTED"]));
  });

  it("gets through if they switch something off", async () => {
    expect(await refusalsOf(false, 500)).toEqual(new Set());
  });

  it("ends with the callers' deadline if that node hangs", async () => {
    expect(await refusalsOf(false, 60_000)).toEqual(new Set(["DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED"]));
  });
});
