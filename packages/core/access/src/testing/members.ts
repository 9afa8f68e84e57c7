import { hash } from "node:crypto";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type AuthorityKey, type NodeKey, type Trust, toBase64Url } from "@pi-controller/trust";
import { testNode } from "@pi-controller/trust/testing";
import { onTestFinished } from "vitest";
import type { PresentedCredentials, Principal } from "../caller.ts";
import { createEvidence, type Evidence } from "../tokens/evidence.ts";
import { Intents } from "../tokens/intents.ts";
import { EVIDENCE_TYPE } from "../tokens/jws.ts";
import { type JwtSource, makeUserJwt } from "../tokens/user-jwt.ts";
import { acting, origin, type TestLogins, testLogins } from "./logins.ts";

export const DIGEST = hash("sha256", "open the valve");

export interface TestMember extends TestLogins {
  readonly nodeKey: NodeKey;
  readonly evidence: Evidence;
  readonly intents: Intents;
}

/** Members that share one `Trust`: `here` is where users log in, `there` verifies, and nobody ever uses `stolen`. */
export interface TestMembers {
  readonly here: TestMember;
  readonly there: TestMember;
  readonly stolen: TestMember;
  /** Authenticates on `here` and forwards to `there`. @returns the caller as `there` identifies them */
  readonly forward: (credentials: PresentedCredentials) => Promise<Principal>;
  /** Authenticates on `here` and signs `DIGEST` for a minute. */
  readonly sign: (credentials: PresentedCredentials) => Promise<string>;
  /** Sends `there` evidence that a dishonest member has made from any source. */
  readonly forge: (by: TestMember, source: JwtSource) => Promise<Principal>;
  readonly revoke: (member: TestMember) => Promise<void>;
}

/** Admits three members, and disposes of them when the test ends. */
export async function testMembers(trust: Trust, clock: Clock, authority: AuthorityKey): Promise<TestMembers> {
  const user = authority.user.user.id;
  const admit = async (name: string): Promise<TestMember> => {
    const { key: nodeKey, node } = testNode(name);
    const entry = {
      node,
      boxKey: toBase64Url(nodeKey.box.publicKey),
      admittedBy: { kind: "authority", user },
    } as const;
    await trust.publish([trust.sign({ kind: "member", ...entry }, [authority])]);
    const logins = await testLogins(trust, clock, nodeKey);
    onTestFinished(() => logins.dispose());
    const components = { ...logins, clock, nodeKey };
    return { ...logins, nodeKey, evidence: createEvidence(components), intents: new Intents(components) };
  };
  const [here, there, stolen] = [await admit("here"), await admit("there"), await admit("stolen")];
  const actingWith = async (credentials: PresentedCredentials) => {
    const principal = await here.authenticator.authenticate(credentials, origin());
    if (principal === undefined) throw new MeshError("UNAUTHENTICATED", "No credentials");
    return acting(principal);
  };
  return {
    here,
    there,
    stolen,
    async forward(credentials) {
      const text = await here.evidence.of(await actingWith(credentials), credentials, there.nodeKey.node);
      return there.evidence.verify(text, here.nodeKey.node);
    },
    sign: async (credentials) =>
      here.intents.sign(await actingWith(credentials), credentials, DIGEST, 60_000),
    forge({ nodeKey: { node } }, source) {
      const facts = {
        meshId: trust.view.meshId,
        node,
        nowMs: trust.now(),
        endsAtMs: Number.POSITIVE_INFINITY,
      };
      const kind = { type: EVIDENCE_TYPE, lifetimeMs: 60_000 };
      return there.evidence.verify(makeUserJwt(kind, source, facts, { aud: there.nodeKey.node }).token, node);
    },
    async revoke({ nodeKey: { node } }) {
      await trust.publish([
        trust.sign({ kind: "revocation", node, memberVersion: 1, reason: "", by: user }, [authority]),
      ]);
    },
  };
}
