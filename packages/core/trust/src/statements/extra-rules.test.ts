import { type Rule, releasedRuleSchema } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { readEnvelope, signStatement } from "./signed-statement.ts";
import type { SigningKey, Statement, StatementOf } from "./statements.ts";

const key: SigningKey = { signer: { kind: "authority" }, sign: () => new Uint8Array(64) };
const time = new Date(0).toISOString();
const onNodes: Rule = { verbs: ["get"], resources: ["nodes"], names: ["pi-a"] };
const onFans: Rule = { ...onNodes, resources: ["fans"] };

const role: StatementOf<"role"> = {
  kind: "role",
  version: 2,
  issuedAt: time,
  name: "gardener",
  description: "",
  rules: [{ ...onNodes, resources: ["fans", "nodes"] }],
  deleted: false,
};
const token: StatementOf<"api-token"> = {
  kind: "api-token",
  version: 1,
  issuedAt: time,
  id: "a".repeat(16),
  user: `user-${"a".repeat(16)}`,
  name: "fan control",
  publicKey: "A".repeat(43),
  scope: [onFans],
  createdAt: time,
  expiresAt: time,
  node: "peer-aaaa",
  revoked: false,
};

const signedJson = (statement: Statement): unknown => JSON.parse(signStatement(statement, [key]).statement);
const roundTrip = (statement: Statement) => readEnvelope(signStatement(statement, [key])).statement;

describe("a statement that names a resource unknown to released peers", () => {
  const releasedRules = z.array(releasedRuleSchema);

  it("parses as a role on those peers, with only the rules that they know", () => {
    expect(z.object({ rules: releasedRules }).parse(signedJson(role))).toEqual({ rules: [onNodes] });
  });

  it("parses as a token without rights on those peers, not as an unrestricted one", () => {
    expect(z.object({ scope: releasedRules.nullable() }).parse(signedJson(token))).toEqual({ scope: [] });
  });

  it("keeps all of its rules on this version, even after it is signed again", () => {
    expect(roundTrip(roundTrip(role))).toEqual({ ...role, rules: [onNodes, onFans] });
    expect(roundTrip(roundTrip(token))).toEqual(token);
  });
});

describe("a statement without such a resource", () => {
  it("is signed as before", () => {
    for (const statement of [
      { ...role, rules: [onNodes] },
      { ...token, scope: null },
    ]) {
      expect(signedJson(statement)).toStrictEqual(statement);
    }
  });
});
