import {
  approveTerminalLogin,
  cancelRootReplacement,
  certifyNodes,
  createFailoverPass,
  findTerminalLogin,
  finishRootReplacement,
  getRole,
  getRootStatus,
  listOidcProviders,
  replaceRoot,
  revokeOidcProvider,
  trustOidcProvider,
} from "@pi-controller/access/contract";
import { createClient } from "@pi-controller/client";
import { meshMethods } from "@pi-controller/client/procedures";
import { describe, expect, it } from "vitest";
import { createRouter } from "./routes/router.ts";
import { memberRoutes, nameOf } from "./testing/ask.ts";
import { listThings, makeThing, printThing, removeThing } from "./testing/memory-procedures.ts";
import { bearerOf } from "./testing/memory-security.ts";
import { nodeId } from "./testing/samples.ts";
import { FINGERPRINT, PASSWORD, SETUP_CODE, TOKEN_ID } from "./testing/security-samples.ts";
import { startApi, startSetupApi } from "./testing/start-api.ts";

const credentials = { bearer: bearerOf("ada") };

describe("the client's security API", () => {
  const confirmation = { password: PASSWORD };

  it("has a call for every security route", async () => {
    const { url } = await startApi();
    const asked = new Set<string>();
    const names = memberRoutes()
      .filter(({ tag }) => !tag.startsWith("pin"))
      .map(nameOf);
    const client = createClient({
      baseUrl: url,
      credentials,
      fetch: (input, init) => {
        const path = new URL(input instanceof Request ? input.url : input).pathname;
        const match = createRouter(memberRoutes())(init?.method ?? "GET", path);
        if (match.kind === "route") asked.add(nameOf(match.route));
        return fetch(input, init);
      },
    });
    const { session } = client;
    const mesh = meshMethods(client);
    const { sessions, apiTokens, users, roles, pendingNodes, joinTokens, certificates } = mesh;
    expect((await session.status()).principal?.userName).toBe("ada");
    await session.login({ userName: "ada", ...confirmation });
    await expect(session.logout()).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    await session.changePassword({ ...confirmation, newPassword: "staple-staple-staple" });
    expect((await session.jwt()).token).not.toBe("");
    expect((await session.stopPass()).token).not.toBe("");
    expect((await client.call(createFailoverPass, { publicKey: "A".repeat(88) })).token).not.toBe("");
    const [own] = (await sessions.list({ all: "true" })).items;
    await sessions.end({ id: own?.id ?? "" });
    expect((await apiTokens.list()).items).toHaveLength(1);
    expect((await apiTokens.create({ name: "x", expiresInDays: 1, ...confirmation })).token).toMatch(/^pic_/);
    await apiTokens.revoke({ id: TOKEN_ID, ...confirmation });
    const login = { name: "pictl", publicKey: "A".repeat(43), expiresInDays: 1 };
    const { code, id } = await session.beginTerminalLogin(login);
    expect(await client.call(findTerminalLogin, { code })).toMatchObject({ name: "pictl on laptop" });
    await client.call(approveTerminalLogin, { code, ...confirmation });
    expect((await session.terminalLogin(id)).token?.id).toBe(TOKEN_ID);
    const reset = { resetCode: "from the Pi", kitKey: "on paper", newPassword: "staple-staple-staple" };
    expect(await session.recover(reset)).toEqual({ userName: "ada" });
    expect(await session.findInvitation("5eed")).toMatchObject({ userName: "mona" });
    await session.acceptInvitation({ token: "5eed", newPassword: "staple-staple-staple" });
    const user = await users.create({
      name: "bob",
      roles: [],
      newPassword: "staple-staple-staple",
      ...confirmation,
    });
    expect((await users.update({ id: user.id, roles: ["monitor"], ...confirmation })).roles).toEqual([
      "monitor",
    ]);
    expect(await users.get({ id: user.id })).toMatchObject({ name: "bob" });
    await users.remove({ id: user.id, ...confirmation });
    expect((await users.list()).items).toHaveLength(2);
    await roles.put({ name: "gardener", rules: [], ...confirmation });
    expect((await roles.list()).items).toHaveLength(1);
    expect(await client.call(getRole, { name: "gardener" })).toMatchObject({ rules: [] });
    await roles.remove({ name: "gardener", ...confirmation });
    const [pending] = (await pendingNodes.list()).items;
    await pendingNodes.lookUp({ address: "192.168.1.27" });
    await pendingNodes.approve({ id: pending?.id ?? "", code: SETUP_CODE, ...confirmation });
    await pendingNodes.approveWithLogin({
      id: pending?.id ?? "",
      piUser: "pi",
      piPassword: PASSWORD,
      ...confirmation,
    });
    expect((await joinTokens.create({ expiresInHours: 1, uses: 1, ...confirmation })).token).toMatch(
      /^picjoin_/,
    );
    expect((await joinTokens.list()).items).toHaveLength(1);
    await joinTokens.revoke({ id: TOKEN_ID, ...confirmation });
    await certificates.list();
    await certificates.renew();
    await client.call(getRootStatus, {});
    await client.call(replaceRoot, confirmation);
    await client.call(certifyNodes, confirmation);
    await client.call(cancelRootReplacement, confirmation);
    await client.call(finishRootReplacement, confirmation);
    expect((await mesh.clientCertificates.list({ all: "true" })).items).toHaveLength(1);
    const request = { userId: user.id, name: "ci", request: "PEM", expiresInDays: 1, ...confirmation };
    await mesh.clientCertificates.issue(request);
    await mesh.clientCertificates.revoke({ fingerprint: FINGERPRINT, ...confirmation });
    const provider = await client.call(trustOidcProvider, confirmation);
    expect(await client.call(listOidcProviders, {})).toEqual({ items: [provider] });
    await client.call(revokeOidcProvider, { id: provider.id, ...confirmation });
    await mesh.nodes.revoke({ id: nodeId(4), ...confirmation });
    await mesh.mesh.leave(confirmation);
    await mesh.audit.list({ limit: 10 });
    await mesh.inventory.get();
    await client.call(makeThing, { id: "jar", size: 4 });
    expect(await client.call(listThings, { size: 4 })).toMatchObject({ items: [{ id: "jar", by: "ada" }] });
    expect(await client.call(printThing, { id: "jar" })).toBe("size: 4\n");
    expect(await client.call(removeThing, { id: "jar", force: true })).toBeNull();
    expect(new URL(session.oidcLoginUrl).origin).toBe(url);
    asked.add(`GET ${new URL(session.oidcLoginUrl).pathname}`);
    const others = names.filter((name) => !asked.has(name));
    expect(others).toEqual([
      "GET /api/v2/events/stream",
      "GET /api/v2/nodes",
      "POST /api/v2/nodes",
      "GET /api/v2/nodes/{id}",
      "PATCH /api/v2/nodes/{id}",
      "DELETE /api/v2/nodes/{id}",
      "GET /api/v2/nodes/{id}/metrics",
      "GET /api/v2/nodes/{id}/time",
      "GET /api/v2/nodes/{id}/wear",
      "GET /api/v2/events",
      "GET /api/v2/mesh",
      "GET /api/v2/openapi.json",
      "GET /metrics",
      "GET /metrics/targets",
      "GET /api/v2/protos",
      "GET /api/v2/protos/{fileName}",
      "GET /api/v2/clients/{fileName}",
      "GET /healthz",
      "GET /readyz",
      "GET /api/v2/oidc/callback",
      // Called by nodes that have a join token, which do not use the client.
      "POST /api/v2/enrolment/knock",
      // The same goes for revoked nodes.
      "GET /api/v2/enrolment/revocation",
      // And for two machines with the same identity.
      "GET /api/v2/enrolment/sign-of-life",
      // And for machines that install themselves.
      "POST /api/v2/installation/script",
      "POST /api/v2/installation/package",
      "GET /api/v2/certificates/root",
      "GET /root.pem",
      "GET /root.crt",
    ]);
  });

  it("sets up a node", async () => {
    const client = createClient({ baseUrl: await startSetupApi() });
    expect(await client.session.status()).toMatchObject({ state: "unclaimed", principal: null });
    const request = { code: SETUP_CODE, meshName: "home", userName: "ada", password: PASSWORD };
    expect((await client.setup(request)).node).toBe(nodeId(0));
    await expect(client.nodes.list()).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });

  it("distinguishes a missing login from a wrong password", async () => {
    const { url } = await startApi();
    await expect(createClient({ baseUrl: url }).nodes.list()).rejects.toMatchObject({
      code: "UNAUTHENTICATED",
      details: expect.not.objectContaining({ fields: expect.anything() }),
    });
    const leave = meshMethods(createClient({ baseUrl: url, credentials })).mesh.leave({ password: "wrong" });
    await expect(leave).rejects.toMatchObject({
      code: "UNAUTHENTICATED",
      details: { fields: [{ field: "password" }] },
    });
  });

  it("fetches its token before each request, and fails if that fails", async () => {
    const { url } = await startApi();
    const tokens = [bearerOf("ada"), "gone"];
    const client = createClient({
      baseUrl: url,
      credentials: {
        bearer: async () => {
          const token = tokens.shift();
          if (token === undefined) throw new Error("the vault is closed");
          return token;
        },
      },
    });
    expect((await client.mesh.get()).node).toBe(nodeId(0));
    await expect(client.mesh.get()).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
    await expect(client.mesh.get()).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });
});
