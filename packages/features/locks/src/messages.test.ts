// Tests single messages, as sent by a proposer that crashed halfway or by a misbehaving peer.
import { decodeJson, encodeJson } from "@pi-controller/mesh";
import { describe, expect, it } from "vitest";
import type { ReplyEnvelope, RequestEnvelope } from "./protocol/messages.ts";
import type { VoterSet } from "./protocol/voter-set.ts";
import { type LockMesh, startLockMesh } from "./testing/lock-mesh.ts";

const RANDOM_ID = "0".repeat(32);

async function send(mesh: LockMesh, to: string, request: RequestEnvelope): Promise<ReplyEnvelope> {
  const reply = await mesh.run(mesh.at(to).handle({ from: mesh.node("a").id, payload: encodeJson(request) }));
  return decodeJson(reply) as ReplyEnvelope;
}

async function meshInUse(size: number): Promise<{ mesh: LockMesh; set: VoterSet; next: VoterSet }> {
  const mesh = await startLockMesh(size);
  await mesh.release("a", await mesh.hold("a"));
  const set = mesh.set ?? expect.unreachable();
  return { mesh, set, next: { ...set, epoch: 2, voters: set.voters.slice(0, 1), previous: set.voters } };
}

describe("an interrupted change of voters", () => {
  it("is completed by later proposers once a majority has accepted it", async () => {
    const { mesh, next, set } = await meshInUse(3);
    const body = { ballot: { round: 1, proposer: RANDOM_ID }, next };
    for (const id of ["a", "b"]) await send(mesh, id, { operation: "accept", set, body });
    await mesh.grow(2);
    await mesh.clock.advance(20_000);
    const [, second] = mesh.events.filter(({ type }) => type === "locks.voters.changed");
    expect(second?.data).toEqual({ epoch: 2, voters: [next.voters[0]?.node] });
  });

  it("keeps a sealed voter from voting, even after a crash, until the next caller finishes it", async () => {
    const { mesh, next, set } = await meshInUse(1);
    await send(mesh, "a", { operation: "seal", set: next, body: { next } });
    mesh.crash("a");
    await mesh.start("a");
    expect(await send(mesh, "a", { operation: "read", set, body: {} })).toEqual({ newer: next });
    expect(await mesh.acquire("a", { waitMs: 20_000 })).toBeDefined();
  });
});

it("rejects invalid requests, unknown operations and tokens from another generation", async () => {
  const { mesh, set } = await meshInUse(1);
  const codeOf = (operation: string, body: unknown) =>
    send(mesh, "a", { operation, set, body }).catch((error: { code: string }) => error.code);
  const terms = { name: "door", id: RANDOM_ID, holder: "", ttlMs: 1_000, isWaiting: false };
  expect(await codeOf("acquire", { ...terms, token: 1, ttlMs: 1e9 })).toBe("INVALID_ARGUMENT");
  expect(await codeOf("acquire", { ...terms, token: 2 ** 52 })).toBe("OUT_OF_RANGE");
  expect(await codeOf("constructor", {})).toBe("UNIMPLEMENTED");
  expect(await mesh.acquire("a")).toBeDefined();
});
