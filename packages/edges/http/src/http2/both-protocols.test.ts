import { describe, expect, it } from "vitest";
import { nodeId } from "../testing/samples.ts";
import { asUser, startApi, startSetupApi } from "../testing/start-api.ts";
import { overTls, protocols } from "../testing/tls-clients.ts";

const ada = asUser("ada");
const NODE = `/api/v2/nodes/${nodeId(1)}`;

describe.each(protocols)("%s over TLS", (_name, send) => {
  it("reads a body that has no length", async () => {
    const { url } = await startApi(overTls);
    const answer = await send(url + NODE, { method: "PATCH", headers: ada, body: { name: "roof" } });
    expect(JSON.parse(answer.text)).toMatchObject({ name: "roof" });
  });

  it("limits a body that has no length", async () => {
    const { url } = await startApi({ ...overTls, limits: { maxBodyBytes: 100 } });
    const body = { name: "x".repeat(100) };
    expect((await send(url + NODE, { method: "PATCH", headers: ada, body })).status).toBe(413);
  });

  it("limits the size of the headers", async () => {
    const { url } = await startApi(overTls);
    const answer = await send(url + NODE, { headers: { ...ada, "x-large": "x".repeat(20_000) } });
    expect([answer.status, answer.headers["content-type"]]).toEqual([431, "application/problem+json"]);
  });

  it("accepts only its own host names", async () => {
    const { url } = await startApi({ ...overTls, hostNames: ["door.local"] });
    const statusAt = async (host: string) => (await send(url + NODE, { headers: { ...ada, host } })).status;
    expect([await statusAt("door.local:8080"), await statusAt("evil.example")]).toEqual([200, 403]);
  });

  it("accepts a write only from its own origin", async () => {
    const { url } = await startApi(overTls);
    const statusFrom = async (origin: string) =>
      (await send(url + NODE, { method: "PATCH", headers: { ...ada, origin }, body: { name: "roof" } }))
        .status;
    expect([await statusFrom(url), await statusFrom("https://evil.example")]).toEqual([200, 403]);
  });

  it("limits the rate of requests", async () => {
    const { url } = await startApi({ ...overTls, limits: { requestBurst: 1, requestsPerSecond: 0.001 } });
    expect((await send(`${url}/healthz`)).status).toBe(200);
    expect((await send(`${url}/healthz`)).status).toBe(429);
  });

  it.each([
    ["a trusted proxy", ["127.0.0.1"]],
    ["any proxy on the same machine", []],
  ])("applies the allowed networks to the client of %s", async (_proxy, trustedProxies) => {
    const networks = { allowedNetworks: ["192.0.2.0/24"], trustedProxies };
    const { url } = await startApi({ ...overTls, ...networks });
    const statusFrom = async (address: string) =>
      (await send(`${url}/healthz`, { headers: { "x-forwarded-for": address } })).status;
    expect([await statusFrom("192.0.2.7"), await statusFrom("198.51.100.7")]).toEqual([200, 403]);
  });

  it("answers HEAD with the length and no body", async () => {
    const { url } = await startApi(overTls);
    const { text } = await send(`${url}/healthz`);
    const head = await send(`${url}/healthz`, { method: "HEAD" });
    expect([head.status, head.headers["content-length"], head.text]).toEqual([200, `${text.length}`, ""]);
  });

  it("answers 204 without a body", async () => {
    const { url } = await startApi(overTls);
    const answer = await send(`${url}/api/v2/nodes/${nodeId(4)}`, { method: "DELETE", headers: ada });
    expect([answer.status, answer.text]).toEqual([204, ""]);
  });

  it("sends HSTS if it is enabled", async () => {
    const { url } = await startApi({ ...overTls, hsts: true });
    expect((await send(`${url}/healthz`)).headers["strict-transport-security"]).toBe("max-age=31536000");
  });

  it.each([
    ["an unknown method", { method: "BREW" }, 400],
    ["an unknown expectation", { headers: { expect: "coffee" } }, 417],
  ])("rejects %s", async (_what, sending, status) => {
    const { url } = await startApi(overTls);
    expect((await send(`${url}/healthz`, sending)).status).toBe(status);
  });

  it("serves MCP", async () => {
    const { url } = await startApi(overTls);
    const answer = await send(`${url}/mcp`, {
      method: "POST",
      headers: { ...ada, accept: "application/json, text/event-stream" },
      body: { jsonrpc: "2.0", id: 7, method: "ping" },
    });
    expect([answer.status, answer.text]).toEqual([200, expect.stringContaining('"id":7')]);
  });

  it("serves an unclaimed node", async () => {
    const url = await startSetupApi(overTls);
    expect((await send(`${url}/api/v2/session`)).status).toBe(200);
  });
});
