import { DAY_MS } from "@pi-controller/schema";
import { TEST_PASSWORD, testMesh } from "@pi-controller/trust/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { CredentialAuthenticator } from "../authentication/authenticator.ts";
import { acting, origin, testLogins } from "../testing/logins.ts";
import { ExpiryWarnings } from "./expiry-warnings.ts";

async function meshWithToken(days: number) {
  const mesh = await testMesh();
  onTestFinished(() => mesh.dispose());
  const { clock, node, trust } = mesh;
  const logins = await testLogins(trust, clock, node.key);
  const password = TEST_PASSWORD;
  const ada = acting((await logins.sessions.login({ userName: "ada", password }, origin())).principal);
  const made = await logins.apiTokens.create({ name: "bridge", expiresInDays: days, password }, ada);
  await logins.dispose();
  return { ada, clock, logins, made, node, password, trust };
}

/** Follows a token through its life. @returns its warnings, such as "day 76: 14 days" */
async function warningsOf(
  isUsedOn: (day: number) => boolean,
  { days = 90, hasStream = false, revokedOn = -1 } = {},
): Promise<string[]> {
  const { ada, clock, logins, made, node, password, trust } = await meshWithToken(days);
  const found: string[] = [];
  const today = () => Math.floor((trust.now() - Date.parse(made.createdAt)) / DAY_MS);
  const warnings = new ExpiryWarnings({
    clock,
    trust,
    onExpiring: ({ message }) => void found.push(`day ${today()}: ${/\d+ days/.exec(message)?.[0]}`),
  });
  const authenticator = new CredentialAuthenticator({
    clock,
    trust,
    sessions: logins.store,
    node: node.node,
    onUsed: (id) => warnings.noteUse(id),
  });
  const use = () => authenticator.authenticate({ bearer: made.token }, origin());
  const stream = hasStream ? await use() : undefined;
  while (today() < days) {
    if (isUsedOn(today())) await use();
    if (stream !== undefined) authenticator.stillValid(stream);
    if (today() === revokedOn) await logins.apiTokens.revoke(made.id, { password }, ada);
    await clock.advance(DAY_MS);
  }
  return found;
}

it("announces a token in daily use 14 days and 2 days before it expires", async () => {
  expect(await warningsOf(() => true)).toEqual(["day 76: 14 days", "day 88: 2 days"]);
});

it("announces the token of a monthly script once, between two runs", async () => {
  expect(await warningsOf((day) => day % 30 === 0)).toEqual(["day 76: 14 days"]);
});

it("counts an open stream as a use of its token", async () => {
  expect(await warningsOf(() => false, { hasStream: true })).toHaveLength(2);
});

it("does not announce a token that was only used for the set-up", async () => {
  expect(await warningsOf((day) => day === 0)).toEqual([]);
});

it("does not announce a revoked token", async () => {
  expect(await warningsOf((day) => day <= 70, { revokedOn: 70 })).toEqual([]);
});

it("does not announce a one-week token on its first day", async () => {
  expect(await warningsOf(() => true, { days: 7 })).toEqual(["day 5: 2 days"]);
});

it("checks a token once for a burst of requests", async () => {
  const { clock, made, trust } = await meshWithToken(90);
  const now = vi.fn(() => trust.now());
  const warnings = new ExpiryWarnings({ clock, trust: { now, view: trust.view }, onExpiring() {} });
  for (let count = 0; count < 10; count++) warnings.noteUse(made.id);
  expect(now).toHaveBeenCalledOnce();
});

describe("a warning", () => {
  async function warnedOnDay80() {
    const { ada, clock, logins, made, password, trust } = await meshWithToken(90);
    const create = (name: string) => logins.apiTokens.create({ name, expiresInDays: 365, password }, ada);
    const revoke = () => logins.apiTokens.revoke(made.id, { password }, ada);
    const warnings = new ExpiryWarnings({ clock, trust, onExpiring() {} });
    // Another program's token, which replaces nothing.
    await create("bridge");
    await clock.advance(80 * DAY_MS);
    warnings.noteUse(made.id);
    expect(warnings.unresolved()).toMatchObject([{ credential: made.id }]);
    return { clock, create, revoke, warnings };
  }

  it("is resolved by a new token of the same name", async () => {
    const { create, warnings } = await warnedOnDay80();
    await create("backup");
    expect(warnings.unresolved()).toHaveLength(1);
    await create("bridge");
    expect(warnings.unresolved()).toEqual([]);
  });

  it("is resolved by revoking the token", async () => {
    const { revoke, warnings } = await warnedOnDay80();
    await revoke();
    expect(warnings.unresolved()).toEqual([]);
  });

  it("outlasts the token", async () => {
    const { clock, warnings } = await warnedOnDay80();
    await clock.advance(11 * DAY_MS);
    expect(warnings.unresolved()).toHaveLength(1);
  });
});
