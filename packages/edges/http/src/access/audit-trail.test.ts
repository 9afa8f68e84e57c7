import { describe, expect, it, vi } from "vitest";
import { ask, handshake, memberRoutes, nameOf } from "../testing/ask.ts";
import { nodeId } from "../testing/samples.ts";
import { PASSWORD, SECRET, SETUP_CODE } from "../testing/security-samples.ts";
import { asUser, startApi } from "../testing/start-api.ts";

const routes = memberRoutes();

describe("the audit log", () => {
  it("records every denied or mutating request, without secrets", async () => {
    const { url, security } = await startApi();
    const asked = [];
    for (const route of routes) {
      for (const headers of [{}, asUser("nemo"), asUser("ada")]) {
        const { status } = await ask(url, nameOf(route), {
          ...headers,
          "x-correlation-id": `id-${asked.length}`,
        });
        asked.push({ route, status });
      }
    }
    for (const [index, { route, status }] of asked.entries()) {
      const found = security.records.filter(({ correlationId }) => correlationId === `id-${index}`);
      // The same action as the preceding POST, so both are counted in one record.
      const isSummed = route.operationId === "putGpioBatch" && status < 400;
      const due =
        status === 401 ||
        status === 403 ||
        route.policy?.isSecret === true ||
        (route.method !== "GET" && !isSummed) ||
        route.operationId === "completeOidcLogin";
      expect([nameOf(route), status, found.length]).toEqual([nameOf(route), status, due ? 1 : 0]);
      const outcome = status === 401 || status === 403 ? "denied" : status < 400 ? "allowed" : "failed";
      const led = route.operationId === "completeOidcLogin";
      if (due && !led) expect(found[0]).toMatchObject({ outcome, address: "127.0.0.1" });
    }
    const text = JSON.stringify(security.records);
    for (const secret of [PASSWORD, SECRET, SETUP_CODE, "staple", "token-"])
      expect(text).not.toContain(secret);
  });

  it("records the actor, action and target", async () => {
    const { url, security } = await startApi();
    await ask(url, "POST /api/v2/nodes/{id}/revoke", { ...asUser("ada"), "x-correlation-id": "id-1" });
    await ask(url, "PATCH /api/v2/roles/{name}", asUser("mona"));
    expect(security.records).toEqual([
      {
        actor: "ada",
        userId: "user-ada0000000000000",
        via: "api-token",
        address: "127.0.0.1",
        action: "nodes.revoke",
        target: nodeId(4),
        outcome: "allowed",
        detail: "204",
        correlationId: "id-1",
      },
      expect.objectContaining({
        actor: "mona",
        action: "roles.put",
        target: "gardener",
        outcome: "denied",
        detail: "403 PERMISSION_DENIED",
      }),
    ]);
  });

  it("records every login attempt, but names only existing users", async () => {
    const { url, security } = await startApi();
    const login = (userName: string, password: string) =>
      fetch(`${url}/api/v2/session`, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ userName, password }),
      });
    await login("ada", PASSWORD);
    await login("ada", "wrong-wrong-wrong");
    await login("my-own-password", "x");
    const seen = security.records.map(({ actor, action, target, outcome }) => [
      actor,
      action,
      target,
      outcome,
    ]);
    expect(seen).toEqual([
      ["ada", "login", "ada", "allowed"],
      ["anonymous", "login", "ada", "denied"],
      ["anonymous", "login", "", "denied"],
    ]);
  });

  it("omits a token that was put in a path by mistake, as does the log", async () => {
    const logged: object[] = [];
    const note = (fields: object) => void logged.push(fields);
    const logger = { debug: note, info: note, warn: note, error: note };
    const { url, security } = await startApi({ logger });
    const path = `/api/v2/api-tokens/pic_t0ken0000000000a_${SECRET}/revoke`;
    for (const headers of [{}, asUser("ada")]) await fetch(url + path, { method: "POST", headers });
    expect(security.records).toHaveLength(2);
    expect(JSON.stringify(security.records)).not.toContain(SECRET);
    expect(logged.length).toBeGreaterThan(0);
    expect(JSON.stringify(logged)).not.toContain(SECRET);
  });

  it("records requests denied before routing, and denied WebSocket handshakes", async () => {
    const { url, security } = await startApi();
    await fetch(`${url}/api/v2/nodes/${nodeId(4)}`, {
      method: "DELETE",
      headers: { origin: "http://evil.example" },
    });
    await handshake(url, "/api/v2/events", {});
    await vi.waitUntil(() => security.records.length === 2);
    expect(security.records).toMatchObject([
      { action: "nodes.remove", target: nodeId(4), outcome: "denied" },
      { action: "watch events", outcome: "denied", detail: "401 UNAUTHENTICATED" },
    ]);
  });
});
