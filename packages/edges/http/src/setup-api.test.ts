import { createClient } from "@pi-controller/client";
import { describe, expect, it } from "vitest";
import { ask, handshake, memberRoutes, nameOf } from "./testing/ask.ts";
import { publicSetupRoutes } from "./testing/public-routes.ts";
import { PASSWORD, SETUP_CODE } from "./testing/security-samples.ts";
import { asUser, startSetupApi } from "./testing/start-api.ts";

describe("a node that is not set up", () => {
  it("serves only the setup routes", async () => {
    const url = await startSetupApi();
    for (const name of publicSetupRoutes.filter((route) => route.startsWith("GET"))) {
      expect((await fetch(url + name.slice("GET ".length))).status).toBe(200);
    }
    for (const route of memberRoutes()
      .map(nameOf)
      .filter((name) => !publicSetupRoutes.includes(name))) {
      if (route.endsWith("/api/v2/session")) continue;
      const refused = await ask(url, route, asUser("ada"));
      expect([route, refused.status]).toEqual([route, 403]);
      expect(await refused.json()).toMatchObject({
        code: "FAILED_PRECONDITION",
        detail: "This node is not set up yet",
      });
    }
    expect(await handshake(url, "/api/v2/events", {})).toBe(403);
  });

  it("can only be set up with the right set-up code", async () => {
    const url = await startSetupApi();
    const setUp = (code: string) =>
      fetch(`${url}/api/v2/setup`, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ code, meshName: "home", userName: "ada", password: PASSWORD }),
      });
    const wrong = await setUp("ABCDE-ABCDE-ABCDE-ABCDE");
    expect(wrong.status).toBe(400);
    expect(await wrong.json()).toMatchObject({ fields: [{ field: "code" }] });
    const status = await (await fetch(`${url}/api/v2/session`)).json();
    expect(status).toMatchObject({ state: "unclaimed", lockedUntil: "2026-11-21T10:01:00.000Z" });
    expect((await setUp(SETUP_CODE)).status).toBe(201);
  });

  it("gives its set-up code for the Pi's login, in an answer that is not cached", async () => {
    const url = await startSetupApi();
    const login = { piUser: "ann", piPassword: PASSWORD };
    expect(await createClient({ baseUrl: url }).setupCode(login)).toBe(SETUP_CODE);
    const post = (body: object) =>
      fetch(`${url}/api/v2/setup/code`, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify(body),
      });
    expect((await post(login)).headers.get("cache-control")).toContain("no-store");
    const cutOff = await post({ ...login, piPassword: `${PASSWORD}\0more` });
    expect(await cutOff.json()).toMatchObject({ status: 400, fields: [{ field: "piPassword" }] });
  });

  it("rejects oversized bodies and cross-origin requests", async () => {
    const url = await startSetupApi();
    const post = (headers: Record<string, string>, body: string) =>
      fetch(`${url}/api/v2/setup`, {
        method: "POST",
        headers: { "content-type": "application/json", ...headers },
        body,
      });
    expect((await post({}, JSON.stringify({ code: "x".repeat(5_000) }))).status).toBe(413);
    expect((await post({ "sec-fetch-site": "cross-site" }, "{}")).status).toBe(403);
    expect((await post({ origin: "http://evil.example" }, "{}")).status).toBe(403);
  });

  it("accepts a large backup only with the set-up code in the Authorization header", async () => {
    const url = await startSetupApi({ limits: { requestTimeoutMs: 60_000 } });
    const backup = "x".repeat(22 * 1024 ** 2);
    const restore = (code: string, headers: Record<string, string> = {}) =>
      fetch(`${url}/api/v2/setup/restore`, {
        method: "POST",
        headers: { "content-type": "application/json", ...headers },
        body: JSON.stringify({ code, backup, key: "key", userName: "ada", password: PASSWORD }),
      });
    expect((await restore(SETUP_CODE)).status).toBe(413);
    const wrong = await restore(SETUP_CODE, { authorization: "Bearer ABCDE-ABCDE-ABCDE-ABCDE" });
    expect(await wrong.json()).toMatchObject({ status: 400, fields: [{ field: "code" }] });
    const client = createClient({ baseUrl: url });
    const request = { code: SETUP_CODE, backup, key: "key", userName: "ada", password: PASSWORD };
    expect(await client.restore(request)).toMatchObject({ meshId: expect.any(String) });
  });

  it("shows what a backup contains only with the right set-up code", async () => {
    const client = createClient({ baseUrl: await startSetupApi() });
    const preview = (code: string) => client.previewBackup({ code, backup: "file", key: "key" });
    expect(await preview(SETUP_CODE)).toMatchObject({ meshName: "home" });
    await expect(preview("ABCDE-ABCDE-ABCDE-ABCDE")).rejects.toMatchObject({
      details: { fields: [{ field: "code" }] },
    });
  });

  it("says how to build the UI if that is missing", async () => {
    const page = await (await fetch(`${await startSetupApi()}/`)).text();
    expect(page).toContain("npm run build");
  });
});
