import { reservationRequestSchema } from "@pi-controller/hardware/schemas";
import type { CallContext, ProcedureDefinition } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type * as z from "zod";
import { reservationIdOf } from "../reservation-id.ts";
import { exchangeFixture, OWNER, observed, ownedOf, refusalOf, ULID } from "../testing/exchange.fixture.ts";
import { contextOf } from "../testing/test-users.ts";
import { pinOwner } from "./owner-procedures.ts";

type Name = keyof typeof pinOwner;
type Given<Of extends Name> = Omit<z.input<(typeof pinOwner)[Of]["input"]>, "node">;

const id = reservationIdOf(OWNER, ULID);
const elsewhere = reservationIdOf("node-other-0001", ULID);
const token = "1.1";
const { node: _, ...request } = reservationRequestSchema.parse({
  node: OWNER,
  resource: "GPIO18",
  mode: { kind: "output" },
});
const write = { id, token, value: { level: "high" } } as const;
const asked: { readonly [Of in Name]: Given<Of> } = {
  describe: {},
  list: { ids: [id] },
  reserve: { request },
  renew: { id, renewal: { token, ttlMs: 5_000 } },
  setMode: { id, change: { token, mode: { kind: "input" } } },
  amend: { id, token, amendment: { mode: { kind: "input" } } },
  transfer: { id, transfer: { token, to: "tom" } },
  release: { id, token, force: false },
  write: { writes: [write] },
  i2c: { id, transaction: { token, operations: [{ op: "read", length: 1 }] } },
  spi: { id, transaction: { token, transfers: [{ bytes: [1] }] } },
  scan: { bus: 1 },
  stop: { request: { reason: "smoke" } },
  clear: { ids: ["stop-1"] },
};
const names = Object.keys(asked) as readonly Name[];

async function fixture() {
  const made = await exchangeFixture();
  const ask = <Of extends Name>(
    name: Of,
    given: Given<Of> = asked[name],
    context: CallContext = contextOf(),
  ) => {
    const definition: ProcedureDefinition = pinOwner[name];
    return made.procedures.call(definition, { ...given, node: OWNER }, context);
  };
  return { ...made, ask };
}

async function served() {
  const made = await fixture();
  made.serve();
  return made;
}

describe("a request to another node's pins", () => {
  it.each(names)("runs %s on the owner once, as the caller", async (name) => {
    const { ask, owner, finish } = await served();
    const answer = await finish(ask(name));
    expect(owner.asked).toHaveLength(1);
    expect(owner.asked[0]?.operation).toBe(name);
    if (name !== "describe") {
      expect(owner.asked[0]?.context).toMatchObject({
        requester: { userName: "ada" },
        correlationId: "request-1",
        idempotencyKey: undefined,
      });
    }
    if (name === "release") expect(answer).toBeNull();
    else expect(answer).toBeTruthy();
  });

  it("forwards all arguments and the outer request's idempotency key", async () => {
    const { ask, owner, finish } = await served();
    const whole = contextOf("ada", { idempotencyKey: "the-same-again", isNested: true });
    await finish(ask("reserve", { request }, whole));
    await finish(ask("release", { id, token: null, force: true }));
    await finish(ask("list", { ids: null }));
    await finish(ask("stop", { request: { reason: "" } }));
    expect(owner.asked[0]).toMatchObject({
      given: { request },
      context: { idempotencyKey: "the-same-again" },
    });
    expect(owner.asked[1]?.given).toEqual({ id, options: { token: undefined, force: true } });
    expect(owner.asked[2]?.given).toEqual({ ids: undefined });
    expect(owner.asked[3]?.given).toEqual({ request: { reason: "" } });
  });

  it("is rejected without valid evidence, before it reaches the owner", async () => {
    const { ask, owner, finish } = await served();
    const context = contextOf("ada", { evidence: async () => "a lie" });
    expect(await finish(refusalOf(ask("write", asked.write, context)))).toMatch(
      /^PERMISSION_DENIED .*forwarded credential/,
    );
    expect(await finish(refusalOf(ask("describe", {}, contextOf("nemo"))))).toMatch(
      /^PERMISSION_DENIED nemo has no right/,
    );
    expect(owner.asked).toEqual([]);
  });

  it.each([
    ["an emergency stop", "stop", asked.stop],
    ["a release", "release", asked.release],
    ["a write that switches off", "write", { writes: [{ ...write, value: { level: "low" } }] }],
  ] as const)("is accepted for %s, even behind a backlog on a hung disk", async (_, name, input) => {
    const { ask, owner, clock, finish } = await served();
    owner.before = () => new Promise(() => undefined);
    const calls = Array.from({ length: 200 }, () => refusalOf(ask("write")));
    await clock.advance(1_000);
    owner.before = async () => undefined;
    expect(await finish(refusalOf(ask(name, input)))).toBe("done");
    const refusals = await finish(Promise.all(calls));
    expect(refusals.filter((refusal) => refusal.startsWith("RESOURCE_EXHAUSTED"))).toHaveLength(72);
  });

  it("fails with the owner's error, including its fields", async () => {
    const { ask, owner, finish } = await served();
    owner.before = async () => {
      const fields = [{ field: "resource", message: "taken" }];
      throw new MeshError("ALREADY_EXISTS", "GPIO18 is taken", { fields, retryAfterMs: 5 });
    };
    const error = await finish(ask("reserve")).catch((thrown: MeshError) => thrown);
    expect(error).toMatchObject({
      code: "ALREADY_EXISTS",
      message: "GPIO18 is taken",
      details: { fields: [{ field: "resource" }], retryAfterMs: 5 },
    });
  });

  it("can be sent hundreds of times a second from one node", async () => {
    const { ask, finish } = await served();
    for (let round = 0; round < 50; round++) {
      const ends = await finish(Promise.all(Array.from({ length: 10 }, () => refusalOf(ask("write")))));
      expect(new Set(ends)).toEqual(new Set(["done"]));
    }
  });
});

describe("a response from another node", () => {
  const results = {
    "names the wrong reservation": [{ id: elsewhere, observed }],
    "has fewer results than writes": [],
    "has more results than writes": [
      { id, observed },
      { id, observed },
    ],
    "has an unknown error code": [{ id, error: { code: "EVIL", detail: "" } }],
    "has an invalid value": [{ id, observed: { ...observed, level: "maybe" } }],
  };
  it.each(Object.entries(results))("is rejected if it %s", async (_name, answer) => {
    const { answerWith, ask, finish } = await fixture();
    answerWith(answer);
    expect(await finish(refusalOf(ask("write")))).toMatch(/^UNAVAILABLE .*sent an invalid response/);
  });

  it("is rejected if it contains a third node's reservation", async () => {
    const other = ownedOf("node-other-0001");
    for (const [name, answer] of [
      ["reserve", other],
      ["transfer", other],
      ["list", [other]],
      ["renew", { id: elsewhere, token, remainingMs: 1 }],
    ] as const) {
      const { answerWith, ask, finish } = await fixture();
      answerWith(answer);
      expect(await finish(refusalOf(ask(name)))).toContain("UNAVAILABLE");
    }
  });
});
