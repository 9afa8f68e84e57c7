// The gate's decisions for given facts. change-gate.test.ts derives those facts from real credentials.
import { RECENT_CODE_FIELD, type Rule } from "@pi-controller/schema";
import type { TrustView } from "@pi-controller/trust";
import { expect, it } from "vitest";
import { ChangeGate, type GateFacts, gateFactsOf, RECENT_CODE_MS } from "./change-gate.ts";
import { ada } from "./principal.fixture.ts";

const configuring = { right: { verb: "delete", resource: "rules" }, changes: "configuration" } as const;
const none: GateFacts = { isProgram: false, hasScope: false, hasFactor: false, isFactorRequired: false };
const required = { hasFactor: true, isFactorRequired: true };
const manual = "concepts/rights#sensitive-changes";

function gateWith(facts: Partial<GateFacts>, time = { monotonic: 0, wall: 0 }): ChangeGate {
  const clock = { monotonic: () => time.monotonic, now: () => time.wall };
  return new ChangeGate({ clock, factsOf: () => ({ ...none, ...facts }) });
}

it("lets a job read and operate", () => {
  expect(() =>
    gateWith(required).check({ ...ada, via: "job" }, { right: configuring.right }, {}),
  ).not.toThrow();
});

it("keeps a token with a scope from changes that need no right", () => {
  expect(() =>
    gateWith({ hasScope: true }).check(ada, { ...configuring, right: "authenticated" }, {}),
  ).toThrow(expect.objectContaining({ code: "PERMISSION_DENIED", details: { manual } }));
});

it("asks for a code wherever a password is given", () => {
  const fields = [{ field: RECENT_CODE_FIELD, message: "verify a code, and repeat the request" }];
  expect(() => gateWith({ hasFactor: true }).check(ada, configuring, { password: "secret" })).toThrow(
    expect.objectContaining({
      code: "PERMISSION_DENIED",
      details: { fields, manual, reason: "SECOND_FACTOR_NEEDED" },
    }),
  );
});

it.each([null, undefined, "password", { password: undefined }])("finds no password in %j", (input) => {
  expect(() => gateWith({ hasFactor: true }).check(ada, configuring, input)).not.toThrow();
});

it("leaves the code to a procedure that takes one itself", () => {
  expect(() => gateWith(required).check(ada, { ...configuring, takesCode: true }, {})).not.toThrow();
});

it("sends an OpenID user without a factor back to the provider", () => {
  expect(() => gateWith({ isFactorRequired: true }).check({ ...ada, via: "oidc" }, configuring, {})).toThrow(
    "at your provider",
  );
});

it.each(["monotonic", "wall"] as const)("lets a code expire by the %s clock alone", (clock) => {
  const time = { monotonic: 5_000, wall: 5_000 };
  const gate = gateWith(required, time);
  gate.noteCode(ada);
  time[clock] += RECENT_CODE_MS - 1;
  gate.check(ada, configuring, {});
  time[clock] += 1;
  expect(() => gate.check(ada, configuring, {})).toThrow("needs a recent code");
});

it.each<[Partial<Rule>[], boolean]>([
  [[{ verbs: ["get"] }], true],
  [[{ resources: ["devices"] }], true],
  [[{ namespaces: ["garden"] }], true],
  [[{ verbs: ["get"] }, {}], false],
])("takes a scope that is narrowed by %j as a restriction: %s", (rules, hasScope) => {
  const scope = rules.map((rule) => ({ verbs: ["*"], resources: ["*"], ...rule }));
  const view = { apiTokens: new Map([[ada.credentialId, { scope }]]) } as unknown as TrustView;
  expect(gateFactsOf({ ...ada, userId: null }, view)).toEqual({ ...none, isProgram: true, hasScope });
});
