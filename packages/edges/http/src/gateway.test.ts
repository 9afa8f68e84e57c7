import type { CallContext } from "@pi-controller/procedures";
import { describe, expect, it } from "vitest";
import { handshake } from "./testing/ask.ts";
import { makeThing, removeThing } from "./testing/memory-procedures.ts";
import { bearerOf } from "./testing/memory-security.ts";
import { asUser, startApi, type TestApi } from "./testing/start-api.ts";

const origin = { address: "10.0.0.7", userAgent: "", correlationId: "walk" };
const credentials = { bearer: bearerOf("ada") };

async function adminOf({ gateway }: TestApi) {
  return { credentials, origin, principal: await gateway.authenticate(credentials, origin, makeThing) };
}

async function adminContext(api: TestApi): Promise<CallContext> {
  return api.gateway.contextOf(await adminOf(api));
}

describe("the gateway", () => {
  it("names the edge and the client in the audit log", async () => {
    const { fetch, security, url } = await startApi();
    const headers = { "content-type": "application/json" };
    await fetch(`${url}/api/v2/things/jar`, { method: "PUT", headers, body: '{"size":1}' });
    expect(security.records).toMatchObject([
      { actor: "ada", address: "127.0.0.1", action: "things.make", target: "jar", detail: "201" },
    ]);
  });

  it("keeps an invalid id out of the audit log", async () => {
    const api = await startApi();
    const call = api.gateway
      .callsFor("restore")
      .call(makeThing, { id: "pic_S3CRET", size: 1 }, await adminContext(api));
    await expect(call).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    expect(api.security.records).toMatchObject([{ target: "", detail: "via restore INVALID_ARGUMENT" }]);
  });

  it("has one rate limit for a user on all edges", async () => {
    const { fetch, url } = await startApi({
      limits: { requestBurstOfUser: 1, requestsPerSecondOfUser: 0.001 },
    });
    expect((await fetch(`${url}/api/v2/things`)).status).toBe(200);
    expect(await handshake(url, "/api/v2/events", asUser("ada"))).toBe(429);
  });

  it("does not offer a procedure that only peers may call", async () => {
    const api = await startApi();
    const admin = await adminOf(api);
    const { http: _, ...internal } = removeThing;
    const dispatch = async () => api.gateway.dispatch(admin, internal, { id: "box" }, {});
    await expect(dispatch()).rejects.toMatchObject({ code: "NOT_FOUND" });
  });

  it("audits each change that a procedure makes on its caller's behalf", async () => {
    const api = await startApi();
    const { gateway, security } = api;
    const context = await adminContext(api);
    const { call } = gateway.callsFor("restore");
    await call(makeThing, { id: "jar", size: 1 }, context);
    await expect(call(removeThing, { id: "none" }, context)).rejects.toMatchObject({ code: "NOT_FOUND" });
    const caller = { actor: "ada", via: "api-token", address: "10.0.0.7", correlationId: "walk" };
    expect(security.records).toMatchObject([
      { ...caller, action: "things.make", target: "jar", outcome: "allowed", detail: "via restore" },
      { ...caller, action: "things.remove-it", target: "none", outcome: "failed" },
    ]);
  });
});
