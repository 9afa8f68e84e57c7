import { revokeApiToken } from "@pi-controller/access/contract";
import { afterEach, describe, expect, it, vi } from "vitest";
import type { ClientOptions } from "./connection.ts";
import { type Client, createClient } from "./create-client.ts";

const invoke = (response: Response) =>
  createClient({ baseUrl: "http://127.0.0.1", fetch: async () => response }).calls.invoke({
    class: "shop",
    function: "web",
  });

it("returns a function's error response, but throws for a gateway error", async () => {
  const own = await invoke(new Response("[1]", { status: 401, headers: { "x-function-status": "HTTP" } }));
  expect([own.ok, own.status, own.json()]).toEqual([false, 401, [1]]);
  await expect(invoke(new Response("", { status: 404 }))).rejects.toMatchObject({ code: "NOT_FOUND" });
});

describe("a change that needs a code", () => {
  const problem = {
    type: "about:blank",
    title: "Forbidden",
    status: 403,
    code: "PERMISSION_DENIED",
    correlationId: "1",
  };
  const refusal = {
    ...problem,
    detail: "Needs a code",
    fields: [{ field: "secondFactor", message: "verify" }],
  };

  /** @returns a change whose first requests are refused */
  function refusedChange(refusals: number, onCodeNeeded: () => Promise<void>) {
    let left = refusals;
    const fetch = async () =>
      left-- > 0 ? Response.json(refusal, { status: 403 }) : new Response(null, { status: 204 });
    const client = createClient({ baseUrl: "http://127.0.0.1", fetch, onCodeNeeded });
    return () => client.call(revokeApiToken, { id: "token", password: "secret" });
  }

  it("shares one prompt with others that are refused at the same time", async () => {
    const prompt = vi.fn(() => new Promise<void>((resolve) => setTimeout(resolve)));
    const change = refusedChange(2, prompt);
    await Promise.all([change(), change()]);
    expect(prompt.mock.calls).toEqual([["secret"]]);
  });

  it("is sent again only once", async () => {
    await expect(refusedChange(2, async () => {})()).rejects.toThrow("Needs a code");
  });

  it("fails if the user gives up", async () => {
    await expect(refusedChange(1, () => Promise.reject(new Error("Cancelled")))()).rejects.toThrow(
      "Cancelled",
    );
  });
});

describe("the timeout", () => {
  type Send = (client: Client) => Promise<unknown>;
  const login = { userName: "ada", password: "secret" };
  const logIn: Send = ({ session }) => session.login(login);
  const neverAnswer: ClientOptions["fetch"] = (_url, { signal }) =>
    new Promise((_resolve, reject) => signal?.addEventListener("abort", () => reject(new Error("aborted"))));
  afterEach(() => vi.useRealTimers());

  it.each<[string, number, Send, Partial<ClientOptions>]>([
    ["a login", 90_000, logIn, {}],
    [
      "a confirmed change",
      90_000,
      ({ call }) => call(revokeApiToken, { id: "token", password: "secret" }),
      {},
    ],
    [
      "a first password",
      90_000,
      ({ session }) => session.acceptInvitation({ token: "t", newPassword: "secret" }),
      {},
    ],
    ["a request without a password", 10_000, ({ session }) => session.findInvitation("t"), {}],
    ["a login with its own limit", 500, ({ session }) => session.login(login, { timeoutMs: 500 }), {}],
    ["a login on a client with one limit", 2_000, logIn, { timeoutMs: 2_000 }],
    ["a login on a client with both limits", 7_000, logIn, { timeoutMs: 2_000, passwordTimeoutMs: 7_000 }],
  ])("of %s is %i ms", async (_request, timeoutMs, send, options) => {
    vi.useFakeTimers();
    const sent = send(createClient({ baseUrl: "http://127.0.0.1", fetch: neverAnswer, ...options }));
    await Promise.all([expect(sent).rejects.toThrow(`within ${timeoutMs} ms`), vi.runAllTimersAsync()]);
  });
});
