import { describe, expect, it } from "vitest";
import { loadWithResources } from "../routes/create-routes.ts";
import { ask, handshake, memberRoutes, nameOf } from "../testing/ask.ts";
import { memoryComponents } from "../testing/memory-components.ts";
import { publicRoutes } from "../testing/public-routes.ts";
import { routeRequests } from "../testing/route-requests.ts";
import { nodeId } from "../testing/samples.ts";
import { asUser, startApi } from "../testing/start-api.ts";

const routes = memberRoutes();
const guarded = routes.filter((route) => !publicRoutes.includes(nameOf(route)));
const restricted = guarded.filter(({ access }) => access !== "authenticated");

describe("the route table", () => {
  it("has exactly the listed public routes", () => {
    expect(routes.filter(({ access }) => access === "public").map(nameOf)).toEqual(
      expect.arrayContaining([...publicRoutes]),
    );
    expect(routes.filter(({ access }) => access === "public")).toHaveLength(publicRoutes.length);
  });

  it("has a sample request for every route", () => {
    expect(Object.keys(routeRequests).sort()).toEqual(routes.map(nameOf).sort());
  });

  it.each(guarded.map((route) => [nameOf(route)]))(
    "returns 401 for %s without credentials, before reading the body",
    async (name) => {
      const { url } = await startApi();
      const refused = await ask(url, name);
      expect(refused.status).toBe(401);
      expect(refused.headers.get("www-authenticate")).toBe("Bearer");
      expect(await refused.json()).toMatchObject({ code: "UNAUTHENTICATED" });
      const wrong = await ask(url, name, { authorization: "Bearer nobody" });
      expect(wrong.status).toBe(401);
      const garbage = { method: name.split(" ")[0] ?? "", headers: { "content-type": "text/plain" } };
      const path = routeRequests[name]?.path ?? "";
      const unread = await fetch(url + path, garbage.method === "GET" ? garbage : { ...garbage, body: "{" });
      expect(unread.status).toBe(401);
    },
  );

  it.each(restricted.map((route) => [nameOf(route)]))(
    "returns 403 for %s without the right, and names the right",
    async (name) => {
      const { url } = await startApi();
      const refused = await ask(url, name, asUser("nemo"));
      expect(refused.status).toBe(403);
      expect(await refused.json()).toMatchObject({
        code: "PERMISSION_DENIED",
        detail: expect.stringMatching(/^nemo may not /),
      });
    },
  );

  it("requires a right to list the items of all users", async () => {
    const { url } = await startApi();
    for (const route of routes.filter(
      ({ policy, method }) => policy?.allUsersRight !== undefined && method === "GET",
    )) {
      const own = await fetch(url + route.path, { headers: asUser("nemo") });
      expect([route.path, own.status]).toEqual([route.path, 200]);
      expect((await ask(url, nameOf(route), asUser("nemo"))).status).toBe(403);
      expect((await ask(url, nameOf(route), asUser("ada"))).status).toBe(200);
    }
  });

  it("lets a monitor change only their own sessions, tokens and password", async () => {
    const { url } = await startApi();
    const allowed: string[] = [];
    for (const route of routes.filter(({ method }) => method !== "GET")) {
      const { status } = await ask(url, nameOf(route), asUser("mona"));
      if (status !== 403) allowed.push(nameOf(route));
    }
    expect(allowed.sort()).toEqual([
      "DELETE /api/v2/session",
      "DELETE /api/v2/sessions/{id}",
      "POST /api/v2/api-tokens",
      "POST /api/v2/api-tokens/{id}/revoke",
      "POST /api/v2/enrolment/knock",
      "POST /api/v2/installation/package",
      "POST /api/v2/installation/script",
      "POST /api/v2/invitations/accept",
      "POST /api/v2/invitations/find",
      "POST /api/v2/recovery",
      "POST /api/v2/session",
      "POST /api/v2/session/failover-pass",
      "POST /api/v2/session/jwt",
      "POST /api/v2/session/stop-pass",
      "POST /api/v2/terminal-logins",
      "POST /api/v2/terminal-logins/approve",
      "POST /api/v2/terminal-logins/find",
      "PUT /api/v2/session/password",
    ]);
  });

  it("refuses HEAD wherever it refuses GET", async () => {
    const { url } = await startApi();
    expect((await fetch(`${url}/api/v2/nodes`, { method: "HEAD" })).status).toBe(401);
  });
});

describe("a tenant", () => {
  const ofTenant = routes.filter(
    ({ access }) => typeof access === "object" && typeof access.namespace === "object",
  );

  it("can use namespaced routes, and no others", async () => {
    const { url } = await startApi();
    const refused: string[] = [];
    for (const route of restricted) {
      if ((await ask(url, nameOf(route), asUser("tess"))).status !== 403) continue;
      refused.push(nameOf(route));
    }
    // The sample requests target another namespace, which only the pin's owner can know.
    const byOwner = ofTenant.filter((route) => refused.includes(nameOf(route))).map(nameOf);
    expect(byOwner.sort()).toEqual([
      "DELETE /api/v2/pins/{id}",
      "GET /api/v2/pins/{id}",
      "POST /api/v2/pins",
      "POST /api/v2/pins/{id}/i2c",
      "POST /api/v2/pins/{id}/renew",
      "POST /api/v2/pins/{id}/spi",
      "POST /api/v2/pins/{id}/transfer",
      "PUT /api/v2/pins/{id}",
    ]);
    const others = restricted.filter((route) => !ofTenant.includes(route)).map(nameOf);
    expect(refused.filter((name) => !byOwner.includes(name)).sort()).toEqual(others.sort());
  });

  it("can reserve only in their namespace, and cannot raise their quota", async () => {
    const { url } = await startApi();
    const reserve = (namespace: string) =>
      fetch(`${url}/api/v2/pins`, {
        method: "POST",
        headers: { ...asUser("tess"), "content-type": "application/json" },
        body: JSON.stringify({ node: nodeId(1), resource: "GPIO4", mode: { kind: "input" }, namespace }),
      });
    expect((await reserve("plant")).status).toBe(201);
    expect((await reserve("default")).status).toBe(403);
    expect((await ask(url, "PUT /api/v2/pin-quotas/{namespace}", asUser("tess"))).status).toBe(403);
    expect(await handshake(url, "/api/v2/pins/changes", asUser("tess"))).toBe(101);
    expect(await handshake(url, "/api/v2/events", asUser("tess"))).toBe(403);
  });
});

const sockets = ["/api/v2/events", "/api/v2/pins/changes"];

describe("WebSockets", () => {
  it.each(sockets)("require credentials and the right at %s", async (path) => {
    const { url } = await startApi();
    expect(await handshake(url, path, {})).toBe(401);
    expect(await handshake(url, path, { authorization: "Bearer nobody" })).toBe(401);
    expect(await handshake(url, path, asUser("nemo"))).toBe(403);
    expect(await handshake(url, path, asUser("mona"))).toBe(101);
  });
});

describe("the inventory", () => {
  it("lists routes, streams and peer requests with their required rights", async () => {
    const { url } = await startApi();
    const { items } = (await (await ask(url, "GET /api/v2/inventory", asUser("ada"))).json()) as {
      items: { protocol: string; name: string; access: string }[];
    };
    // The other three are /mcp, the page's links, and a request between peers.
    const all = await loadWithResources(routes, memoryComponents());
    expect(items.filter(({ name }) => !name.includes("/api/v1/"))).toHaveLength(
      all.length + sockets.length + 3,
    );
    expect(items).toContainEqual({
      protocol: "rest",
      name: "PUT /api/v1/nodes/{id}",
      access: "update nodes",
    });
    expect(items).toContainEqual({
      protocol: "rest",
      name: "DELETE /api/v2/nodes/{id}",
      access: "delete nodes",
    });
    expect(items).toContainEqual({ protocol: "websocket", name: "/api/v2/events", access: "watch events" });
    const ofPins = { protocol: "websocket", name: "/api/v2/pins/changes" };
    expect(items).toContainEqual({ ...ofPins, access: "watch gpio in its namespace" });
    expect(items).toContainEqual({ protocol: "request", name: "documents.sync", access: "member" });
    const open = items.filter(({ access }) => access === "public").map(({ name }) => name);
    expect(open.sort()).toEqual([...publicRoutes, "GET /api/v1/oidc/callback"].sort());
  });
});

describe("the health endpoint", () => {
  it("shows the checks only to users with the right", async () => {
    const checks = [{ name: "database", ok: false, detail: "the disk is full" }];
    const { url } = await startApi({ health: () => ({ live: true, ready: false, checks }) });
    for (const headers of [{}, asUser("nemo"), { authorization: "Bearer nobody" }]) {
      const response = await fetch(`${url}/readyz`, { headers });
      expect([response.status, await response.json()]).toEqual([
        503,
        { live: true, ready: false, checks: [] },
      ]);
    }
    const known = await fetch(`${url}/readyz`, { headers: asUser("mona") });
    expect(await known.json()).toMatchObject({ checks });
  });
});

describe("the rate limit", () => {
  it("is shared by all credentials of a user", async () => {
    const { url, security } = await startApi({
      limits: { requestBurstOfUser: 3, requestsPerSecondOfUser: 0.1 },
    });
    const { secret } = security.openSession("mona");
    const cookie = { cookie: `session-${nodeId(0).slice(-8)}=${secret}` };
    const statuses = [];
    for (const headers of [asUser("mona"), cookie, asUser("mona"), cookie, asUser("ada")]) {
      statuses.push((await fetch(`${url}/api/v2/mesh`, { headers })).status);
    }
    expect(statuses).toEqual([200, 200, 200, 429, 200]);
  });
});
