import { once } from "node:events";
import { createServer } from "node:net";
import { reservationId } from "@pi-controller/pins/testing";
import { seededRandom, silentLogger, systemClock } from "@pi-controller/runtime";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createApi } from "./create-api.ts";
import { memoryComponents } from "./testing/memory-components.ts";
import { rawSocket, sendRaw, untilClosed } from "./testing/raw-http.ts";
import { nodeId } from "./testing/samples.ts";
import { asUser, fetchAs, startApi } from "./testing/start-api.ts";

const AS_ADMIN = `Authorization: ${asUser("ada").authorization}\r\n`;
const get = (path: string, headers = "") =>
  `GET ${path} HTTP/1.1\r\nHost: localhost\r\n${AS_ADMIN}Connection: close\r\n${headers}\r\n`;

describe("the server", () => {
  it("keeps serving after malformed requests", async () => {
    const { url, fetch } = await startApi();
    const random = seededRandom(7);
    const noise = Uint8Array.from({ length: 2_000 }, () => Math.floor(random.next() * 256));
    const garbage: readonly (string | Uint8Array)[] = [
      noise,
      "\r\n\r\n\r\n",
      "GET / HTTP/9.9\r\n\r\n",
      "NONSENSE\r\n\r\n",
      "\u0016\u0003\u0001\u0002\u0000\u0001\u0000\u0001\u00fc\u0003\u0003",
      "GET /api/v2/mesh HTTP/1.1\r\nHost: a\r\nHost: b\r\nConnection: close\r\n\r\n",
      "POST /api/v2/nodes HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
      "POST /api/v2/nodes HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
      "GET http://localhost/api/v2/mesh HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
      "CONNECT evil.example:443 HTTP/1.1\r\nHost: localhost\r\n\r\n",
    ];
    for (const bytes of garbage) {
      const socket = rawSocket(url);
      socket.end(bytes);
      expect(await untilClosed(socket)).not.toMatch(/^HTTP\/1\.1 [25]\d\d/);
    }
    expect((await fetch(`${url}/api/v2/mesh`)).status).toBe(200);
  });

  it("ignores an h2c upgrade offer, such as curl sends", async () => {
    const { url } = await startApi();
    const offer = "Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n";
    const socket = rawSocket(url);
    socket.end(`GET /healthz HTTP/1.1\r\nHost: localhost\r\n${offer}\r\n`);
    expect(await untilClosed(socket)).toMatch(/^HTTP\/1\.1 200 /);
  });

  it("returns 431 for headers that are too large", async () => {
    const { url } = await startApi();
    const answer = await sendRaw(url, get("/api/v2/mesh", `X-Large: ${"x".repeat(20_000)}\r\n`));
    expect(answer).toMatch(/^HTTP\/1\.1 431 /);
    expect(answer).toContain("application/problem+json");
  });

  it("returns 408 for slow headers or a slow body", async () => {
    const { url, fetch } = await startApi({ limits: { headersTimeoutMs: 200, requestTimeoutMs: 400 } });
    const slowHeaders = rawSocket(url);
    slowHeaders.write("GET /api/v2/mesh HTTP/1.1\r\nHost: localhost\r\nX-");
    const slowBody = rawSocket(url);
    slowBody.write(
      "POST /api/v2/nodes HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer token-ada\r\nContent-Type: application/json\r\nContent-Length: 50\r\n\r\n{",
    );
    const answers = await Promise.all([untilClosed(slowHeaders), untilClosed(slowBody)]);
    expect(answers[0]).toMatch(/^HTTP\/1\.1 408 /);
    expect(answers[1]).toMatch(/^HTTP\/1\.1 408 /);
    expect((await fetch(`${url}/api/v2/mesh`)).status).toBe(200);
  });

  it("limits the number of connections", async () => {
    const { url } = await startApi({ limits: { maxConnections: 3, maxSpareConnections: 0 } });
    const held = [rawSocket(url), rawSocket(url), rawSocket(url)];
    await Promise.all(held.map((socket) => once(socket, "connect")));
    await vi.waitUntil(async () => (await sendRaw(url, get("/api/v2/mesh"))) === "");
    for (const socket of held) socket.destroy();
    await vi.waitUntil(async () => (await sendRaw(url, get("/api/v2/mesh"))).startsWith("HTTP/1.1 200"));
  });

  it("takes an emergency stop while idle connections fill every slot", async () => {
    const { url, fetch } = await startApi({ limits: { maxConnections: 2, maxSpareConnections: 1 } });
    const held = [rawSocket(url), rawSocket(url), rawSocket(url)];
    onTestFinished(() => held.forEach((socket) => socket.destroy()));
    await Promise.all(held.map((socket) => once(socket, "connect")));
    const { headers, status } = await fetch(`${url}/api/v2/pin-stops`, { method: "POST" });
    expect([status, headers.get("connection")]).toEqual([200, "close"]);
  });

  it("takes an emergency stop while abandoned requests fill every slot", async () => {
    const limits = { maxRequestsInFlight: 0, maxConnections: 0, maxSpareConnections: 1 };
    const { url, gpio, fetch } = await startApi({ limits });
    const release = vi.spyOn(gpio, "release").mockReturnValue(new Promise(() => {}));
    const hung = `DELETE /api/v2/pins/${reservationId(1)}?force=true HTTP/1.1\r\nHost: localhost\r\n${AS_ADMIN}\r\n`;
    for (const count of [1, 2]) {
      rawSocket(url)
        .on("error", () => undefined)
        .write(hung);
      await vi.waitUntil(() => release.mock.calls.length === count);
    }
    expect((await fetch(`${url}/api/v2/pin-stops`, { method: "POST" })).status).toBe(200);
  });

  it("limits the request rate per address, and sends Retry-After", async () => {
    const { url, fetch } = await startApi({ limits: { requestBurst: 5, requestsPerSecond: 0.5 } });
    const statuses = [];
    for (let count = 0; count < 6; count++) statuses.push((await fetch(`${url}/healthz`)).status);
    expect(statuses).toEqual([200, 200, 200, 200, 200, 429]);
    const refused = await fetch(`${url}/healthz`);
    expect(Number(refused.headers.get("retry-after"))).toBeGreaterThanOrEqual(1);
    expect(await refused.json()).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  });

  it("limits the number of concurrent requests", async () => {
    const { url, nodes, fetch } = await startApi({ limits: { maxRequestsInFlight: 1 } });
    let open = () => {};
    nodes.gate = new Promise((resolve) => {
      open = resolve;
    });
    const slow = put(url, "door");
    await vi.waitUntil(async () => (await fetch(`${url}/healthz`)).status === 429);
    open();
    expect((await slow).status).toBe(200);
    expect((await fetch(`${url}/healthz`)).status).toBe(200);
  });
});

describe("a cross-origin page", () => {
  it("is rejected under an unknown host name, as after DNS rebinding", async () => {
    const { url } = await startApi({ hostNames: ["pi.local"] });
    const as = (host: string) =>
      sendRaw(url, `GET /api/v2/mesh HTTP/1.1\r\nHost: ${host}\r\n${AS_ADMIN}Connection: close\r\n\r\n`);
    expect(await as("evil.example:8080")).toMatch(/^HTTP\/1\.1 403 /);
    expect(await as("pi.local:8080")).toMatch(/^HTTP\/1\.1 200 /);
    expect(await sendRaw(url, "GET /healthz HTTP/1.0\r\n\r\n")).toMatch(/^HTTP\/1\.1 403 /);
  });

  it("cannot write, and gets no CORS headers", async () => {
    const { url, nodes, fetch } = await startApi();
    const origin = { origin: "http://evil.example" };
    const remove = await fetch(`${url}/api/v2/nodes/${nodeId(4)}`, { method: "DELETE", headers: origin });
    expect(remove.status).toBe(403);
    expect(nodes.get(nodeId(4)).value.id).toBe(nodeId(4));
    const preflight = await fetch(`${url}/api/v2/nodes`, { method: "OPTIONS", headers: origin });
    expect(preflight.ok).toBe(false);
    expect(preflight.headers.get("access-control-allow-origin")).toBeNull();
    const read = await fetch(`${url}/api/v2/mesh`, { headers: origin });
    expect(read.headers.get("access-control-allow-origin")).toBeNull();
    expect(read.headers.get("cross-origin-resource-policy")).toBe("same-origin");
  });

  it("sees the response of a shared route only if it has sent a bearer token", async () => {
    const { url } = await startApi();
    const sharedWith = async (credentials: object) => {
      const headers = { origin: "http://evil.example", "content-type": "application/json", ...credentials };
      const response = await fetch(`${url}/api/v2/pin-stops`, { method: "POST", headers, body: "{}" });
      return response.headers.get("access-control-allow-origin");
    };
    expect([await sharedWith({}), await sharedWith(asUser("ada"))]).toEqual([null, "*"]);
  });
});

describe("responses", () => {
  it("are compressed when they are large, with the same content", async () => {
    const { url, fetch } = await startApi({ nodeCount: 100 });
    const get = async (encoding: string) => {
      const response = await fetch(`${url}/api/v2/nodes`, { headers: { "accept-encoding": encoding } });
      return { encoding: response.headers.get("content-encoding"), text: await response.text() };
    };
    const [plain, zipped] = [await get("identity"), await get("gzip")];
    expect([plain.encoding, zipped.encoding]).toEqual([null, "gzip"]);
    expect(zipped.text).toBe(plain.text);
  });
});

describe("starting and stopping", () => {
  it("finishes requests in flight, and accepts no new ones", async () => {
    const { url, nodes, api, fetch } = await startApi();
    let open = () => {};
    nodes.gate = new Promise((resolve) => {
      open = resolve;
    });
    const slow = put(url, "door");
    await vi.waitUntil(() => nodes.contexts.length === 1);
    const stopped = api.stop();
    await expect(fetch(`${url}/healthz`)).rejects.toThrow("fetch failed");
    open();
    const response = await slow;
    expect(response.status).toBe(200);
    expect(response.headers.get("connection")).toBe("close");
    await stopped;
  });

  it("does not wait forever for a request in flight", async () => {
    const { url, nodes, api } = await startApi({ limits: { stopTimeoutMs: 50 } });
    nodes.gate = new Promise(() => {});
    const slow = put(url, "door");
    await vi.waitUntil(() => nodes.contexts.length === 1);
    const failed = expect(slow).rejects.toThrow("fetch failed");
    await api.stop();
    await failed;
  });

  it("names the port and the option when the port is in use", async () => {
    const other = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => void other.close());
    await once(other, "listening");
    const { port } = other.address() as { port: number };
    const api = newApi({ port, host: "127.0.0.1" });
    await expect(api.start(new AbortController().signal)).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: expect.stringMatching(new RegExp(`Port ${port} on 127.0.0.1 .* --http-port`)),
    });
    await api.stop();
  });

  it("fails if the address does not belong to this machine", async () => {
    const api = newApi({ port: 0, host: "192.0.2.1" });
    await expect(api.start(new AbortController().signal)).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  });

  it("starts again after a stop", async () => {
    const { api, fetch } = await startApi();
    await api.stop();
    await api.start(new AbortController().signal);
    expect((await fetch(`${api.url()}/healthz`)).status).toBe(200);
  });
});

function newApi(where: { readonly host: string; readonly port: number }) {
  return createApi(
    {
      ...memoryComponents(),
      clock: systemClock(),
      random: seededRandom(1),
      logger: silentLogger,
    },
    { ...where, portOption: "--http-port", version: "0" },
  );
}

function put(url: string, name: string): Promise<Response> {
  return fetchAs("ada")(`${url}/api/v2/nodes/${nodeId(1)}`, {
    method: "PATCH",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ name }),
  });
}
