import { encodeJson } from "@pi-controller/mesh";
import { silentLogger } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import { collectDays, type MeshDaysComponents } from "./mesh-days.ts";

/** The gateway's deadline for a user's request. */
const REQUEST_MS = 8_000;

it("skips nodes that hang, are down or run an older version, within the request's deadline", async () => {
  const series = { device: "pump", channels: [] };
  let waitedMs = 0;
  async function request(
    node: string,
    _method: string,
    _payload: Uint8Array,
    options: { timeoutMs: number },
  ) {
    if (node === "sound") return encodeJson([series]);
    if (node !== "hung") throw new MeshError(node === "down" ? "UNAVAILABLE" : "UNIMPLEMENTED", node);
    waitedMs = options.timeoutMs;
    throw new MeshError("DEADLINE_EXCEEDED", node);
  }
  const warn = vi.fn();
  const components = {
    logger: { ...silentLogger, warn },
    membership: { stateOf: () => "alive", observe: () => () => {} },
    network: { self: "here", request },
    nodes: { all: () => ["hung", "down", "older", "sound"], nameOf: (id: string) => id },
  } as unknown as MeshDaysComponents;

  expect(await collectDays(components)).toEqual([{ ...series, node: "sound", nodeName: "sound" }]);
  expect(waitedMs).toBeLessThan(REQUEST_MS);
  expect(warn.mock.calls).toMatchObject([[{ node: "hung" }, expect.any(String)]]);
});
