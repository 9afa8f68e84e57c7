import type { ClientFetch, ClientRequest } from "@pi-controller/client";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { withFailover } from "./connect.ts";
import { Failover } from "./failover.ts";

const A = "https://pi-a:8080";
const B = "https://pi-b/mesh";
const renew = { http: { method: "POST", path: "/locks/{name}/renew" } } as const;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Starts at pi-b, which refuses requests or never answers them. */
function meshWith(failure: "refuses" | "hangs", up: readonly string[]) {
  const sent: string[] = [];
  const fetch: ClientFetch = async (url, { signal }) => {
    sent.push(url.href);
    if (url.origin === A) return new Response("");
    if (failure === "hangs") await new Promise((resolve) => signal.addEventListener("abort", resolve));
    throw new Error("No answer");
  };
  const send = withFailover(fetch, new Failover([B, A], B, async (node) => up.includes(node)), [renew]);
  const request = (method: string, path: string) =>
    send(new URL(B + path), { method, signal: new AbortController().signal } as ClientRequest);
  return { request, sent };
}

it.each([
  ["refuses", "GET", "/jobs?limit=1"],
  ["hangs", "GET", "/jobs?limit=1"],
  ["hangs", "POST", "/locks/door/renew"],
] as const)(
  "fails over from a node that %s, retries %s %s, and stays on the new node",
  async (failure, method, path) => {
    const { request, sent } = meshWith(failure, [A]);
    const answer = request(method, path);
    await vi.advanceTimersByTimeAsync(2_000);
    expect(sent).toEqual([B + path, A + path]);
    await answer;
    await request("POST", "/jobs");
    expect(sent.at(-1)).toBe(`${A}/jobs`);
  },
);

it("does not fail over for a request that is unsafe to repeat", async () => {
  const { request, sent } = meshWith("refuses", [A]);
  await expect(request("POST", "/locks/door/acquire")).rejects.toThrow("No answer");
  await expect(request("POST", "/locks/door/acquire")).rejects.toThrow("No answer");
  expect(sent).toEqual([`${B}/locks/door/acquire`, `${B}/locks/door/acquire`]);
});

it("waits for a node that is slow but up", async () => {
  const { request, sent } = meshWith("hangs", [A, B]);
  void request("GET", "/jobs");
  await vi.advanceTimersByTimeAsync(20_000);
  expect(sent).toEqual([`${B}/jobs`]);
});

it("fails if no node is up", async () => {
  await expect(meshWith("refuses", []).request("GET", "/jobs")).rejects.toThrow("No answer");
});
