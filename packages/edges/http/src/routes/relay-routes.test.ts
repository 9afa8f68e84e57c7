import { once } from "node:events";
import { request as httpRequest, type IncomingHttpHeaders } from "node:http";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import type { Requester } from "@pi-controller/procedures";
import {
  implementRelay,
  MAX_RELAYED_BYTES,
  type RelayContext,
  type RelayRequest,
  type RelayResponse,
} from "@pi-controller/procedures/relay";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import * as z from "zod";
import { asUser, startApi } from "../testing/start-api.ts";

const PATH = "/api/programs/shop";
const POD_TOKEN = { authorization: "Bearer pod.token" };
const pod: Requester = {
  userName: "function:cart/web",
  userId: null,
  refusal: ({ name }) => (name === "shop" ? undefined : "Only the shop"),
};

type Respond = (
  request: RelayRequest,
  context: RelayContext,
) => Partial<RelayResponse> | Promise<Partial<RelayResponse>>;

async function startRelay(respond: Respond = () => ({}), setting: Parameters<typeof startApi>[0] = {}) {
  const received: RelayRequest[] = [];
  const relay = implementRelay(
    {
      name: "programs.call",
      summary: "Call a program",
      params: z.strictObject({ name: z.string().regex(/^[a-z]+$/) }),
      audited: ["name"],
      right: { verb: "update", resource: "nodes", name: "name" },
      http: { method: "POST", path: "/api/programs/{name}", status: 200, isPrefix: true },
    },
    async (_params, request, context) => {
      received.push(request);
      return { status: 200, headers: {}, body: new Uint8Array(), ...(await respond(request, context)) };
    },
  );
  const identifyService = (bearer: string): Promise<Requester> | undefined => {
    if (!bearer.startsWith("pod.")) return undefined;
    return bearer === "pod.token"
      ? Promise.resolve(pod)
      : Promise.reject(new MeshError("UNAUTHENTICATED", "No pod"));
  };
  const api = await startApi({ ...setting, relays: [{ ...relay, identifyService }] });
  /** Not `fetch`, which sets the `Sec-` headers itself and resolves paths. */
  const send = (path: string, headers: Record<string, string> = {}, method = "POST", body?: Uint8Array) =>
    new Promise<{ status: number; headers: IncomingHttpHeaders; body: string }>((resolve, reject) => {
      httpRequest(api.url, { path, method, headers: { ...asUser("ada"), ...headers } }, (response) => {
        const head = { status: response.statusCode ?? 0, headers: response.headers };
        text(response).then((received) => resolve({ ...head, body: received }), reject);
      })
        .on("error", reject)
        .end(body);
    });
  return { ...api, received, send };
}

describe("a relay", () => {
  it("passes any method, sub-path, query and body on, and returns the program's status and bytes", async () => {
    const { received, send } = await startRelay(({ body }) => ({ status: 418, body }));
    const response = await send(`${PATH}/a%20b/?x=1&x=%3F`, {}, "PATCH", Buffer.from("not JSON"));
    expect(response).toMatchObject({ status: 418, body: "not JSON" });
    expect(received[0]).toMatchObject({ method: "PATCH", subPath: "/a%20b/", query: "x=1&x=%3F" });
    expect((await send(PATH, {}, "HEAD")).headers["content-length"]).toBeUndefined();
  });

  it("rejects callers without credentials or the right, for every method", async () => {
    const { received, send, url } = await startRelay();
    for (const method of ["GET", "POST", "PATCH", "OPTIONS"]) {
      expect((await fetch(`${url}${PATH}/x`, { method })).status).toBe(401);
      expect((await send(`${PATH}/x`, asUser("mona"), method)).status).toBe(403);
    }
    expect(received).toEqual([]);
  });

  it("gives the program no credentials, and no headers that the client could forge", async () => {
    const { received, send, url } = await startRelay();
    await send(PATH, {
      cookie: "other=secret",
      "proxy-authorization": "Basic secret",
      "x-auth-request-access-token": "secret",
      "x-caller": "root",
      "x-forwarded-prefix": "/elsewhere",
      "x-app-tenant": "7",
      accept: "text/html",
    });
    expect(received[0]?.headers).toEqual({
      accept: "text/html",
      "x-app-tenant": "7",
      "x-forwarded-for": "127.0.0.1",
      "x-forwarded-host": new URL(url).host,
      "x-forwarded-prefix": PATH,
      "x-forwarded-proto": "http",
    });
  });

  it("sandboxes the response, and drops headers that would act on this origin", async () => {
    const dropped = {
      "set-cookie": "session=mine",
      "clear-site-data": '"*"',
      "access-control-allow-origin": "*",
      "service-worker-allowed": "/",
      "x-accel-redirect": "/api/v2/users",
      refresh: "0; url=/api/v2/session",
      etag: "a\r\nset-cookie: b",
    };
    const overridden = { "content-security-policy": "script-src *", "cache-control": "public" };
    const { send } = await startRelay(() => ({
      headers: { ...dropped, ...overridden, "content-type": "text/html" },
    }));
    const { headers } = await send(PATH);
    expect(Object.keys(dropped).filter((name) => name in headers)).toEqual([]);
    expect(headers).toMatchObject({
      "content-type": "text/html",
      "content-security-policy": expect.stringMatching(/^sandbox; default-src 'none'/) as string,
      "x-content-type-options": "nosniff",
      "cache-control": "no-store",
    });
  });

  it.each([
    ["/login?next=1", `${PATH}/login?next=1`],
    ["other", `${PATH}/items/other`],
    [`${PATH}/own`, `${PATH}/own`],
    ["../../../../api/v2/users", `${PATH}/api/v2/users`],
    [`${PATH}/%2e%2e/%2e%2e/v2/users`, `${PATH}/api/v2/users`],
    ["/..%2f..%2fv1/users", undefined],
    ["//127.0.0.1/api/v2/users", undefined],
    ["https://127.0.0.1/api/v2/users", undefined],
    ["blob:http://program.invalid/../../../../v1/users", undefined],
  ])("keeps a redirect to %s under the program's own path", async (location, expected) => {
    const { send } = await startRelay(() => ({ status: 307, headers: { location } }));
    expect((await send(`${PATH}/items/7`)).headers.location).toBe(expected);
  });

  it("accepts a redirect that the program has built from the forwarded host", async () => {
    const { send } = await startRelay(({ headers, query }) => ({
      status: 302,
      headers: { location: `http://${headers["x-forwarded-host"]}${query}` },
    }));
    expect((await send(`${PATH}?${PATH}/login`)).headers.location).toBe(`${PATH}/login`);
    expect((await send(`${PATH}?/api/v2/users`)).headers.location).toBe(`${PATH}/api/v2/users`);
  });

  it("does not pass on a content type whose parts have headers of their own", async () => {
    const { send } = await startRelay(() => ({
      headers: { "content-type": "text/plain, Multipart/X-Mixed-Replace; boundary=a" },
    }));
    expect((await send(PATH)).headers["content-type"]).toBe("application/octet-stream");
  });

  it("rejects dot segments in any encoding, but allows other dots", async () => {
    const { received, send } = await startRelay();
    for (const path of ["/..", "/./a", "/a/%2E%2e/b", "/a%2f..%2fb", "/..\\a", "/..;/a"])
      expect((await send(`${PATH}${path}`)).status, path).toBe(400);
    expect(received).toEqual([]);
    expect((await send(`${PATH}/.well-known/a..b/...?next=/../`)).status).toBe(200);
  });

  it("notices the disconnection of a client whose response was queued behind another", async () => {
    const signals: AbortSignal[] = [];
    const { url } = await startRelay(async (_request, { signal }) => {
      signals.push(signal);
      await once(signal, "abort");
      return {};
    });
    const { host, hostname, port } = new URL(url);
    const socket = connect(Number(port), hostname);
    const { authorization } = asUser("ada");
    socket.write(
      `GET ${PATH} HTTP/1.1\r\nhost: ${host}\r\nauthorization: ${authorization}\r\n\r\n`.repeat(2),
    );
    await vi.waitUntil(() => signals.length === 2, { timeout: 20_000 });
    socket.destroy();
    await vi.waitUntil(() => signals[0]?.aborted, { timeout: 20_000 });
    expect(signals[1]?.aborted).toBe(true);
  });

  it("cannot be read by another site's page, or loaded as a script", async () => {
    const { send } = await startRelay();
    const status = async (headers: Record<string, string>) => (await send(PATH, headers, "GET")).status;
    expect(await status({ "sec-fetch-site": "same-site", "sec-fetch-dest": "image" })).toBe(403);
    expect(await status({ "sec-fetch-site": "same-origin", "sec-fetch-dest": "script" })).toBe(403);
    expect(await status({ "sec-fetch-site": "same-origin", "sec-fetch-dest": "serviceworker" })).toBe(403);
    expect(await status({ "sec-fetch-site": "none", "sec-fetch-dest": "document" })).toBe(200);
  });

  it("limits bodies, and releases their memory afterwards", async () => {
    const { send } = await startRelay();
    const largest = new Uint8Array(MAX_RELAYED_BYTES);
    for (let count = 0; count < 18; count++) expect((await send(PATH, {}, "POST", largest)).status).toBe(200);
    const tooLarge = new Uint8Array(MAX_RELAYED_BYTES + 1);
    expect((await send(PATH, { "transfer-encoding": "chunked" }, "POST", tooLarge)).status).toBe(413);
  });

  it("has its own rate limits, and aggregates repeated calls in the audit log", async () => {
    const limits = { requestBurst: 2, requestBurstOfUser: 2, highRatePerSecondOfUser: 10 };
    const { fetch, gateway, security, send, url } = await startRelay(undefined, {
      limits,
      clock: new VirtualClock(),
    });
    const record = vi.spyOn(security.audit, "record");
    for (let count = 0; count < 20; count++) expect((await send(`${PATH}/${count}`)).status).toBe(200);
    await gateway.stop();
    expect(record.mock.calls.map(([{ action, detail, target }]) => `${action} ${target}: ${detail}`)).toEqual(
      ["programs.call shop: 200", "programs.call shop: 200, 19 more times since the last record"],
    );
    expect((await send(PATH)).status).toBe(429);
    expect((await fetch(`${url}/api/v2/nodes`)).status).toBe(200);
  });

  it("leaves the API usable while slow programs fill its slots", async () => {
    const slow = Promise.withResolvers<object>();
    const limits = { maxRelaysInFlight: 1, maxRequestsInFlight: 1 };
    const { fetch, received, send, url } = await startRelay(() => slow.promise, { limits });
    const first = send(PATH);
    await vi.waitUntil(() => received.length === 1, { timeout: 20_000 });
    expect((await send(PATH)).status).toBe(429);
    expect((await fetch(`${url}/api/v2/nodes`)).status).toBe(200);
    slow.resolve({});
    expect((await first).status).toBe(200);
  });

  it("accepts a service's token within that service's rights, and nowhere else", async () => {
    const { security, send } = await startRelay((_request, { requester }) => ({
      body: Buffer.from(requester.userName),
    }));
    const record = vi.spyOn(security.audit, "record");
    expect((await send(PATH, POD_TOKEN)).body).toBe(pod.userName);
    expect(record.mock.calls[0]?.[0]).toMatchObject({ actor: pod.userName, via: "service-account" });
    expect((await send("/api/programs/bank", POD_TOKEN)).status).toBe(403);
    expect((await send(PATH, { authorization: "Bearer pod.forged" })).status).toBe(401);
    expect((await send("/api/v2/nodes", POD_TOKEN, "GET")).status).toBe(401);
  });
});
