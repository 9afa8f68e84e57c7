import type { Rule } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { readEnvelope, signStatement } from "../statements/signed-statement.ts";
import type { SigningKey, StatementOf } from "../statements/statements.ts";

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
  rules: [onNodes],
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
  scope: [],
  createdAt: time,
  expiresAt: time,
  node: "peer-aaaa",
  revoked: false,
};

const { signatures } = signStatement(role, [key]);
const read = (signed: object) => readEnvelope({ statement: JSON.stringify(signed), signatures }).statement;

describe("a statement with extra rules", () => {
  it("has them after a role's rules", () => {
    expect(read({ ...role, extraRules: [onFans] })).toStrictEqual({ ...role, rules: [onNodes, onFans] });
  });

  it("has them in a token's scope", () => {
    expect(read({ ...token, extraRules: [onFans] })).toStrictEqual({ ...token, scope: [onFans] });
  });

  it("is refused if one of them is invalid", () => {
    expect(() => read({ ...role, extraRules: [{ verbs: [] }] })).toThrow("Invalid statement");
  });

  it("is signed again with all of them in one list, even if both lists were full", () => {
    const scope = Array.from({ length: 64 }, () => onNodes);
    const extraRules = scope.map(() => onFans);
    const { statement } = signStatement(read({ ...token, scope, extraRules }), [key]);
    expect(JSON.parse(statement)).toStrictEqual({ ...token, scope: [...scope, ...extraRules] });
  });
});
