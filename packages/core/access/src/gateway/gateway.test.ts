import {
  type CallContext,
  type ProcedureDefinition,
  procedure,
  type Requester,
} from "@pi-controller/procedures";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type Access, MeshError, rulesAllow } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import * as z from "zod";
import type { AuditEntry } from "../audit/audit-record.ts";
import type { Principal } from "../caller.ts";
import { ChangeGate } from "./change-gate.ts";
import type { Endpoint } from "./endpoint.ts";
import { auditTargetOf, Gateway, type GatewayCaller, type GatewayComponents } from "./gateway.ts";
import { ada } from "./principal.fixture.ts";

const origin = { address: "10.0.0.1", userAgent: "test", correlationId: "request-1" };
const credentials = { bearer: "token" };
const caller: GatewayCaller = { credentials, origin, principal: ada };
const right = { verb: "update", resource: "keys" } as const;
const pod: Requester = { userName: "pod", userId: null, refusal: () => undefined };
const refusedPod: Requester = { ...pod, refusal: () => "Refused" };
const word = z.string().regex(/^[a-z]+$/);
const cutKey: ProcedureDefinition = procedure({
  name: "keys.cut",
  summary: "Cut a key",
  input: z.strictObject({ name: word, door: word, floor: z.int() }),
  output: z.string(),
  right,
  changes: "credentials",
  http: { method: "POST", path: "/api/v2/keys" },
});

function setUp() {
  const clock = new VirtualClock();
  const state = { principal: ada as Principal | undefined, isValid: true };
  const records: AuditEntry[] = [];
  const announce = vi.fn();
  const call = vi.fn(async (_definition: unknown, _input: unknown, _context: CallContext) => "done");
  const facts = { isProgram: false, hasScope: false, hasFactor: false, isFactorRequired: false };
  const security = {
    authenticator: {
      authenticate: async () => state.principal,
      stillValid: () => state.isValid,
      renewed: () => state.principal,
    },
    authorize: ({ rules }: Principal, access: Access) => (rulesAllow(rules, access) ? undefined : "Refused"),
    gate: new ChangeGate({ clock, factsOf: () => facts }),
    onCredentialsChanged: announce,
    audit: { record: (entry: AuditEntry) => records.push(entry) },
    evidence: { of: async (...args: unknown[]) => args },
    intents: { sign: async (...args: unknown[]) => args },
  };
  const components = { clock, security, procedures: { call } } as unknown as GatewayComponents;
  const gateway = new Gateway(components, { requestBurstOfUser: 3, highRatePerSecondOfUser: 4 });
  /** How many of 20 simultaneous requests are admitted. */
  async function admitted(endpoint: Pick<Endpoint, "isHighRate" | "isUrgent"> = {}): Promise<number> {
    const requests = Array.from({ length: 20 }, () =>
      gateway.authenticate(credentials, origin, { right, ...endpoint }),
    );
    return (await Promise.allSettled(requests)).filter(({ status }) => status === "fulfilled").length;
  }
  return { admitted, announce, call, gateway, records, state };
}

function refusal(code: string, text: string): Error {
  return expect.objectContaining({ code, message: expect.stringContaining(text) }) as Error;
}

describe("authentication", () => {
  it("admits a stranger only to a public endpoint", async () => {
    const { gateway, state } = setUp();
    state.principal = undefined;
    expect(await gateway.authenticate({}, origin, { right: "public" })).toBeUndefined();
    await expect(gateway.authenticate({}, origin, { right })).rejects.toThrow(
      refusal("UNAUTHENTICATED", "Log in"),
    );
  });

  it("has one limit for ordinary requests, another for high-rate ones, and none for urgent ones", async () => {
    const { admitted, gateway } = setUp();
    expect([
      await admitted(),
      await admitted({ isHighRate: true }),
      await admitted({ isUrgent: true }),
    ]).toEqual([3, 8, 20]);
    await expect(gateway.authenticate({}, origin, { right })).rejects.toThrow(
      "Too many requests from this user",
    );
  });

  it("limits each user of an OpenID provider separately", async () => {
    const { admitted, state } = setUp();
    for (const userName of ["ann", "bob"]) {
      state.principal = { ...ada, userId: null, userName };
      expect(await admitted()).toBe(3);
    }
  });
});

describe("authorization", () => {
  const attempt =
    (principal: Partial<Principal> | undefined, endpoint: Partial<Endpoint> = {}, input = {}) =>
    () =>
      setUp().gateway.authorize(principal && { ...ada, ...principal }, { right, ...endpoint }, input);
  const only = (...resources: string[]): Partial<Principal> => ({
    rules: resources.map((resource) => ({ verbs: ["*"], resources: [resource] })),
  });

  it("admits a stranger only to a public endpoint", () => {
    expect(attempt(undefined, { right: "public" })).not.toThrow();
    expect(attempt(undefined)).toThrow(refusal("UNAUTHENTICATED", "Log in"));
  });

  it("needs the endpoint's right", () => {
    expect(attempt({ ...only("keys"), rulesOnly: true })).not.toThrow();
    expect(attempt(only("doors"), { right: "authenticated" })).not.toThrow();
    expect(attempt(only("doors"))).toThrow(refusal("PERMISSION_DENIED", "Refused"));
  });

  it.each([{ force: true }, { all: true }])("needs a further right for %j", (input) => {
    const further = { verb: "delete", resource: "doors" } as const;
    expect(attempt(only("keys"), { withForce: further, allUsersRight: further }, input)).toThrow("Refused");
  });

  it("allows a user without a required second factor only to set one up, and to stop", () => {
    const user = { mustSetUpSecondFactor: true } as const;
    expect(attempt(user, { isUrgent: true })).not.toThrow();
    expect(attempt(user, { isOpenBeforeSecondFactor: true })).not.toThrow();
    expect(attempt(user)).toThrow(refusal("PERMISSION_DENIED", "set up a second factor"));
  });

  it.each<[string, Partial<Principal>]>([
    ["run pictl login", { via: "unix-group" }],
    ["not jobs", { via: "job" }],
    ["used for emergency stops", only("gpio-stops")],
    ["used for the overview, devices and emergency stops", only("gpio-stops", "devices")],
  ])("keeps a restricted credential from a user's own procedures: %s", (text, principal) => {
    expect(attempt({ ...principal, rulesOnly: true }, { right: "authenticated" })).toThrow(
      refusal("PERMISSION_DENIED", text),
    );
  });

  it.each(["job", "tablet", "unix-group"] as const)(
    "lets a %s call a procedure that filters by rights",
    (via) => {
      const endpoint = { right: "authenticated", isFilteredByRights: true } as const;
      expect(attempt({ via, rulesOnly: true }, endpoint)).not.toThrow();
    },
  );

  it("applies the policy for sensitive changes", () => {
    expect(attempt({ via: "job" }, { changes: "configuration" })).toThrow(
      "A job cannot change configuration",
    );
  });

  it("needs a service's right unless the endpoint is public", () => {
    const { gateway } = setUp();
    gateway.admitService(refusedPod, { right: "public" }, {});
    expect(() => gateway.admitService(refusedPod, { right }, {})).toThrow("Refused");
  });

  it("limits each service separately", () => {
    const { gateway } = setUp();
    for (let count = 0; count < 8; count++) gateway.admitService(pod, { right }, {});
    gateway.admitService({ ...pod, userName: "other" }, { right }, {});
    expect(() => gateway.admitService(pod, { right }, {})).toThrow("Too many requests from this service");
  });

  it("ends a stream whose user has lost the right", () => {
    const { gateway } = setUp();
    expect(gateway.objection(ada, right)).toBeUndefined();
    expect(gateway.objection({ ...ada, rules: [] })).toBeUndefined();
    expect(gateway.objection({ ...ada, rules: [] }, right)).toMatchObject({
      code: "PERMISSION_DENIED",
      details: { manual: "concepts/rights" },
    });
  });

  it("ends a stream whose login has ended", () => {
    const { gateway, state } = setUp();
    Object.assign(state, { isValid: false, principal: undefined });
    expect(gateway.objection(ada)?.code).toBe("UNAUTHENTICATED");
  });

  it("has a stream reconnect if its user has gained a right", () => {
    const { gateway, state } = setUp();
    const rules = [...ada.rules, { verbs: ["get"], resources: ["nodes"] }];
    Object.assign(state, { isValid: false, principal: { ...ada, rules } });
    expect(gateway.objection(ada, right)?.code).toBe("UNAVAILABLE");
  });

  it("does not call a login expired when its user has only lost the stream's right", () => {
    const { gateway, state } = setUp();
    Object.assign(state, { isValid: false, principal: { ...ada, rules: [] } });
    expect(gateway.objection(ada, right)?.code).toBe("PERMISSION_DENIED");
  });
});

describe("a call", () => {
  it("cannot reach a procedure that is only for peers", () => {
    const { http: _http, ...internal } = cutKey;
    expect(() => setUp().gateway.dispatch(caller, internal, {}, {})).toThrow(
      refusal("NOT_FOUND", "keys.cut"),
    );
  });

  it("cannot be made by a stranger", () => {
    expect(() => setUp().gateway.dispatch({ ...caller, principal: undefined }, cutKey, {}, {})).toThrow(
      "Log in",
    );
  });

  it("does not run if the gate refuses it", async () => {
    const { call, gateway } = setUp();
    await expect(
      gateway.dispatch({ ...caller, principal: { ...ada, via: "job" } }, cutKey, {}, {}),
    ).rejects.toThrow("A job");
    expect(call).not.toHaveBeenCalled();
  });

  it.each([
    [{}, 8_000],
    [{ elapsedMs: 7_999 }, 1],
    [{ timeoutMs: 500 }, 500],
    [{ timeoutMs: 60_000 }, 8_000],
  ])("with %j has %i ms", (options, timeoutMs) => {
    expect(setUp().gateway.contextOf(caller, options)).toMatchObject({ timeoutMs });
  });

  it("is refused if it took too long to arrive, unless it is untimed", async () => {
    const { call, gateway } = setUp();
    const late = { elapsedMs: 8_000, idempotencyKey: "once" };
    expect(() => gateway.dispatch(caller, cutKey, {}, late)).toThrow(refusal("DEADLINE_EXCEEDED", "8000 ms"));
    expect(await gateway.dispatch(caller, { ...cutKey, isUntimed: true }, {}, late)).toBe("done");
    expect(call.mock.lastCall?.[2]).toMatchObject({ timeoutMs: 8_000, idempotencyKey: "once" });
  });

  it("signs with its caller's credentials", async () => {
    const context = setUp().gateway.contextOf(caller);
    const signer = [{ ...origin, principal: ada }, credentials];
    expect(await context.evidence("node-b")).toEqual([...signer, "node-b"]);
    expect(await context.signIntent("digest", 5)).toEqual([...signer, "digest", 5]);
  });

  it("is announced only if it has changed credentials", async () => {
    const { announce, call, gateway } = setUp();
    call.mockRejectedValueOnce(new Error("Failed"));
    await expect(gateway.dispatch(caller, cutKey, {}, {})).rejects.toThrow("Failed");
    await gateway.dispatch(caller, { ...cutKey, changes: "configuration" }, {}, {});
    await gateway.dispatch(caller, cutKey, { name: "spare" }, {});
    const change = {
      procedure: "keys.cut",
      change: "ran “Cut a key”",
      target: "spare",
      by: "ada",
      address: origin.address,
    };
    expect(announce.mock.calls).toEqual([[change, "request-1"]]);
  });

  it("is not announced if its handler does that", async () => {
    const { announce, gateway } = setUp();
    await gateway.dispatch(caller, { ...cutKey, announcement: null }, {}, {});
    expect(announce).not.toHaveBeenCalled();
  });
});

describe("the audit log", () => {
  const known = { edge: "pod-socket", origin, requester: pod, via: "socket" };
  const action = { definition: cutKey, target: "spare" };

  it("gets a record of each change that a procedure makes for its caller", async () => {
    const { gateway, records } = setUp();
    expect(await gateway.callsFor("restore").call(cutKey, { name: "spare" }, gateway.contextOf(caller))).toBe(
      "done",
    );
    expect(records).toEqual([
      {
        address: origin.address,
        correlationId: origin.correlationId,
        actor: "ada",
        userId: ada.userId,
        via: "session",
        action: "keys.cut",
        target: "spare",
        outcome: "allowed",
        detail: "via restore",
      },
    ]);
  });

  it("has no address for a call that another node forwarded", async () => {
    const { announce, gateway, records } = setUp();
    await gateway.callsFor("restore").call(cutKey, {}, { ...gateway.contextOf(caller), requester: pod });
    expect(records).toMatchObject([{ via: "jwt", address: "" }]);
    expect(announce.mock.lastCall?.[0]).toMatchObject({ address: "" });
  });

  it("records a known caller's refusal, and the work does not run", async () => {
    const { gateway, records } = setUp();
    const work = vi.fn(async () => {});
    await expect(gateway.run({ ...known, requester: refusedPod }, action, work)).rejects.toThrow("Refused");
    expect(work).not.toHaveBeenCalled();
    expect(records).toMatchObject([{ outcome: "denied" }]);
  });

  it.each([
    ["NOT_FOUND", new MeshError("NOT_FOUND", "secret")],
    ["INTERNAL", new Error("secret")],
  ])("records a failure as %s, without its message", async (code, error) => {
    const { gateway, records } = setUp();
    await expect(gateway.run(known, action, () => Promise.reject(error))).rejects.toBe(error);
    expect(records).toMatchObject([{ outcome: "failed", detail: `via pod-socket ${code}` }]);
  });

  it("gets the count of frequent calls when the gateway stops", async () => {
    const { gateway, records } = setUp();
    for (let count = 0; count < 3; count++)
      await gateway.run(known, { ...action, definition: { ...cutKey, isFrequent: true } }, async () => {});
    await gateway.stop();
    expect(records.map(({ detail }) => detail)).toEqual([
      "via pod-socket",
      "via pod-socket, 2 more times since the last record",
    ]);
  });

  it("records a read only if it is secret", async () => {
    const { gateway, records } = setUp();
    const read = { ...cutKey, effect: "read" } as const;
    await gateway.run(known, { target: "plain", definition: read }, async () => {});
    await gateway.run(known, { target: "secret", definition: { ...read, isSecret: true } }, async () => {});
    expect(records).toMatchObject([{ target: "secret" }]);
  });

  it("records every change of a known caller, however many there are", async () => {
    const { gateway, records } = setUp();
    for (let count = 0; count < 150; count++) await gateway.run(known, action, async () => {});
    expect(records).toHaveLength(150);
  });

  it("still records a user's failure while strangers flood it", () => {
    const { gateway, records } = setUp();
    const failure = { edge: "mcp", endpoint: cutKey, target: "", code: "NOT_FOUND" } as const;
    for (let sender = 0; sender < 1_100; sender++)
      gateway.record({
        ...failure,
        actor: undefined,
        origin: { ...origin, address: `10.0.0.${sender % 50}` },
      });
    gateway.record({ ...failure, actor: ada, origin, client: { name: "inspector" } });
    expect(records.slice(999)).toMatchObject([
      { actor: "anonymous", userId: null, via: "none" },
      { actor: "ada", detail: 'via mcp NOT_FOUND, client "inspector"' },
    ]);
  });

  it.each([
    ["/{door}/{name}", { door: "front", name: "spare" }, "front/spare"],
    ["/{door}/{name}", { door: "front", name: "a pasted TOKEN" }, ""],
    ["/{floor}", { floor: 1 }, ""],
    ["/{unknown}", { unknown: "text" }, ""],
    ["", null, ""],
    ["", undefined, ""],
  ])("names the target of '%s' with %j as '%s'", (path, input, target) => {
    expect(auditTargetOf({ ...cutKey, http: { method: "POST", path: `/api/v2/keys${path}` } }, input)).toBe(
      target,
    );
  });
});
