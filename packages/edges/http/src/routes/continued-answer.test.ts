import { type Readable, Writable } from "node:stream";
import { text } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import type { Continuation } from "@pi-controller/procedures/contract";
import { MeshError } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import { continuedAnswer } from "./continued-answer.ts";

const endless: Continuation = { definition: { http: { continuation: () => endless } } as never, input: {} };

/** Continues an answer with polls that take a second each. */
function start(output: unknown = 1) {
  const gateway = { authorize: vi.fn(), objection: vi.fn(), dispatch: vi.fn(async () => output) };
  const request = { caller: { principal: {} }, elapsedMs: () => gateway.dispatch.mock.calls.length * 1_000 };
  const { body } = continuedAnswer({ gateway, request } as never, { status: 202, body: 0 }, endless);
  return { body: body as Readable, gateway };
}

it("ends a continued answer after five seconds", async () => {
  expect(await text(start().body)).toBe(`0\n${"1\n".repeat(5)}`);
});

it("adds nothing for a caller who lacks the right to poll", async () => {
  const { body, gateway } = start();
  gateway.authorize.mockImplementation(() => {
    throw new MeshError("PERMISSION_DENIED", "Not allowed");
  });
  expect(await text(body)).toBe("0\n");
});

it("stops polling when the login ends", async () => {
  const { body, gateway } = start();
  gateway.objection
    .mockReturnValueOnce(undefined)
    .mockReturnValue(new MeshError("UNAUTHENTICATED", "Revoked"));
  expect(await text(body)).toBe("0\n1\n");
});

it("reads only one large answer ahead of a slow client", async () => {
  const { body, gateway } = start("x".repeat(100_000));
  // It never finishes a write.
  body.pipe(new Writable({ write: () => undefined }));
  await setImmediate();
  expect(gateway.dispatch).toHaveBeenCalledTimes(2);
});
