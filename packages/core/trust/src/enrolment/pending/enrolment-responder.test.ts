import { randomBytes } from "node:crypto";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError, PROTOCOL } from "@pi-controller/schema";
import { beforeEach, describe, expect, it } from "vitest";
import { newSeed, newSetupCode, newTokenId, toBase64Url } from "../../crypto/index.ts";
import { DirectNetwork } from "../../testing/direct-network.ts";
import { testNode } from "../../testing/nodes.ts";
import {
  ADMIT_METHOD,
  encodeMessage,
  HELLO_METHOD,
  helloAnswerSchema,
  PROVE_METHOD,
} from "../protocol/messages.ts";
import { codeKey, proofOf, transcriptOf } from "../protocol/transcript.ts";
import { AttemptLimits } from "./attempt-limits.ts";
import { EnrolmentResponder } from "./enrolment-responder.ts";
import { MeshBinding } from "./mesh-binding.ts";

const node = testNode("answering");
const member = testNode("member").node;
const stranger = testNode("stranger").node;
const setupCode = newSetupCode();
const meshId = "0123456789abcdef0123456789abcdef";
const token = { id: newTokenId(), seed: newSeed(), meshId };
const envelope = { statement: "{}", signatures: [{ by: { kind: "authority" }, value: "A".repeat(86) }] };

let clock: VirtualClock;
let network: DirectNetwork;
let joined: string[];
let responder: EnrolmentResponder;

beforeEach(() => {
  clock = new VirtualClock();
  network = new DirectNetwork(node.node);
  joined = [];
  const store = { load: async () => new Map<string, number>(), save: async () => {} };
  responder = new EnrolmentResponder(
    {
      network,
      clock,
      logger: silentLogger,
      limits: new AttemptLimits({ clock, logger: silentLogger, store }),
      binding: new MeshBinding(),
      nodeKey: node.key,
      joinToken: token,
      application: async () => ({ boxKey: toBase64Url(node.key.box.publicKey), certificateRequest: null }),
      accept: async (mesh, _envelopes, by) => void joined.push(`${mesh} ${by}`),
      onAdmitted() {},
    },
    { setupCode, name: "pi-new", board: "Pi" },
  );
  responder.listen();
});

function ask(from: string, method: string, message: object): Promise<Uint8Array> {
  return network.ask(from, "192.0.2.1", method, encodeMessage(message));
}

async function codeOf(request: Promise<unknown>): Promise<string> {
  return request.then(
    () => "answered",
    (error: unknown) => (error instanceof MeshError ? error.code : String(error)),
  );
}

async function greet(from: string, more: object = {}) {
  const memberNonce = randomBytes(32);
  const answer = await ask(from, HELLO_METHOD, {
    version: PROTOCOL,
    meshId,
    nonce: toBase64Url(memberNonce),
    ...more,
  });
  const { nonce } = helloAnswerSchema.parse(JSON.parse(Buffer.from(answer).toString()));
  const pendingNonce = Buffer.from(nonce, "base64url");
  const transcript = transcriptOf(
    { meshId, member: from, pending: node.node, memberNonce, pendingNonce },
    "member",
  );
  const proveWith = (code: string) => ({
    attempt: nonce,
    proof: toBase64Url(proofOf(codeKey(code), transcript)),
  });
  return { attempt: nonce, proveWith };
}

const sponsored = {
  joinToken: { id: token.id, sponsor: stranger, memberVersion: 1, issuedAt: "2026-06-01T00:00:00.000Z" },
};

describe("a pending node", () => {
  it("accepts admission from a member that has proven that it knows the set-up code", async () => {
    const { attempt, proveWith } = await greet(member);
    await ask(member, PROVE_METHOD, proveWith(setupCode));
    await ask(member, ADMIT_METHOD, { attempt, envelopes: [envelope] });
    expect(joined).toEqual([`${meshId} setup-code`]);
  });

  it("does not let one peer continue another peer's attempt", async () => {
    const { attempt, proveWith } = await greet(member);
    expect(await codeOf(ask(stranger, PROVE_METHOD, proveWith(setupCode)))).toBe("FAILED_PRECONDITION");
    await ask(member, PROVE_METHOD, proveWith(setupCode));
    await greet(stranger, sponsored);
    const admission = { attempt, envelopes: [envelope] };
    expect(await codeOf(ask(stranger, ADMIT_METHOD, admission))).toBe("FAILED_PRECONDITION");
    expect(joined).toEqual([]);
    await ask(member, ADMIT_METHOD, admission);
    expect(joined).toHaveLength(1);
  });

  it("expires an attempt after thirty idle seconds", async () => {
    const { attempt, proveWith } = await greet(member);
    await ask(member, PROVE_METHOD, proveWith(setupCode));
    await clock.advance(30_000);
    expect(await codeOf(ask(member, ADMIT_METHOD, { attempt, envelopes: [envelope] }))).toBe(
      "FAILED_PRECONDITION",
    );
    expect(joined).toEqual([]);
  });

  it("allows only one proof per attempt", async () => {
    const { proveWith } = await greet(member);
    expect(await codeOf(ask(member, PROVE_METHOD, proveWith(newSetupCode())))).toBe("UNAUTHENTICATED");
    expect(await codeOf(ask(member, PROVE_METHOD, proveWith(setupCode)))).toBe("FAILED_PRECONDITION");
  });

  it("handles repeated messages idempotently", async () => {
    const { attempt, proveWith } = await greet(member);
    const first = await ask(member, PROVE_METHOD, proveWith(setupCode));
    expect(await ask(member, PROVE_METHOD, proveWith(setupCode))).toEqual(first);
    const admission = { attempt, envelopes: [envelope] };
    const answers = await Promise.all([1, 2, 3].map(() => ask(member, ADMIT_METHOD, admission)));
    expect(new Set(answers.map((answer) => Buffer.from(answer).toString())).size).toBe(1);
    expect(joined).toHaveLength(1);
  });

  it("rejects even the right code from a locked-out address", async () => {
    for (let count = 0; count < 5; count++) {
      const { proveWith } = await greet(stranger);
      expect(await codeOf(ask(stranger, PROVE_METHOD, proveWith(newSetupCode())))).toBe("UNAUTHENTICATED");
    }
    const { proveWith } = await greet(member);
    // From the same address as the stranger.
    expect(await codeOf(ask(member, PROVE_METHOD, proveWith(setupCode)))).toBe("RESOURCE_EXHAUSTED");
    await clock.advance(60_000);
    const again = await greet(member);
    expect(await codeOf(ask(member, PROVE_METHOD, again.proveWith(setupCode)))).toBe("answered");
  });

  it("signs with its join token only for that token's mesh", async () => {
    expect(await codeOf(greet(stranger, sponsored))).toBe("answered");
    const other = { ...sponsored, meshId: "f123456789abcdef0123456789abcdef" };
    expect(await codeOf(greet(stranger, other))).toBe("NOT_FOUND");
    const unknown = { joinToken: { ...sponsored.joinToken, id: newTokenId() } };
    expect(await codeOf(greet(stranger, unknown))).toBe("NOT_FOUND");
  });

  it("rejects a member with another protocol", async () => {
    await expect(greet(member, { version: PROTOCOL - 1 })).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      message: expect.stringContaining("install the same version"),
    });
  });

  it("limits the open attempts per address", async () => {
    for (let count = 0; count < 200; count++) {
      await clock.advance(500);
      await greet(member);
    }
    expect(responder.openAttempts()).toBeLessThanOrEqual(4);
  });

  it("asks a peer to retry if its connection is not registered yet", async () => {
    network.status = () => ({ addresses: [], connections: [] });
    await expect(greet(member)).rejects.toMatchObject({
      code: "RESOURCE_EXHAUSTED",
      details: { retryAfterMs: 100 },
    });
  });
});
