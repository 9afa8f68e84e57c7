import { cpuTimeMs } from "@pi-controller/runtime/testing";
import type { MeshError, Resource, Verb } from "@pi-controller/schema";
import { TEST_PASSWORD, type TestMesh, testMesh, testNode } from "@pi-controller/trust/testing";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { authorize } from "../authorize.ts";
import type { Principal } from "../caller.ts";
import { acting, addAdmin, origin, type TestLogins, testLogins } from "../testing/logins.ts";

const FINGERPRINT = "ab".repeat(32);

let mesh: TestMesh;
let here: TestLogins;
let ada: Principal;
let secret: string;
beforeEach(async () => {
  mesh = await testMesh();
  here = await testLogins(mesh.trust, mesh.clock, mesh.node.key);
  ({ principal: ada, secret } = await here.sessions.login(
    { userName: "ada", password: TEST_PASSWORD },
    origin(),
  ));
});
afterEach(async () => {
  await here.dispose();
  mesh.dispose();
});

const ask = (credentials: Parameters<typeof here.authenticator.authenticate>[0], address?: string) =>
  here.authenticator.authenticate(credentials, origin(address));

async function failure(run: Promise<unknown>): Promise<MeshError> {
  return run.then(
    () => {
      throw new Error("expected an error");
    },
    (error: unknown) => error as MeshError,
  );
}

async function newToken(expiresInDays = 1) {
  const request = { name: "script", expiresInDays, password: TEST_PASSWORD };
  return here.apiTokens.create(request, acting(ada));
}

async function certify(expiresAt: string): Promise<void> {
  const certificate = {
    kind: "client-certificate",
    fingerprint: FINGERPRINT,
    user: ada.userId ?? "",
    name: "printer",
    createdAt: new Date(mesh.clock.now()).toISOString(),
    expiresAt,
    revoked: false,
  } as const;
  await mesh.trust.publish([mesh.trust.sign(certificate, [mesh.authority])]);
}

describe("CredentialAuthenticator", () => {
  it("returns no principal for a request without credentials", async () => {
    expect(await ask({})).toBeUndefined();
  });

  it("rejects a request with two credentials", async () => {
    const { token } = await newToken();
    const error = await failure(ask({ session: secret, bearer: token }));
    expect(error).toMatchObject({ code: "UNAUTHENTICATED" });
    expect(error.message).toContain("Send only one");
  });

  it("accepts an API token until it expires or is revoked", async () => {
    const { token, id } = await newToken();
    expect(await ask({ bearer: token })).toMatchObject({
      userName: "ada",
      via: "api-token",
      credentialId: id,
    });
    const revoked = await newToken();
    await here.apiTokens.revoke(revoked.id, { password: TEST_PASSWORD }, acting(ada));
    expect((await failure(ask({ bearer: revoked.token }))).message).toBe("The API token was revoked");
    await mesh.clock.advance(86_400_000);
    expect((await failure(ask({ bearer: token }))).message).toBe("The API token has expired");
  });

  it("ends an open request when its API token expires", async () => {
    const found = (await ask({ bearer: (await newToken()).token })) as Principal;
    await mesh.clock.advance(86_400_000 - 1);
    expect(here.authenticator.stillValid(found)).toBe(true);
    await mesh.clock.advance(1);
    expect(here.authenticator.stillValid(found)).toBe(false);
  });

  it("ends an open request when its API token is revoked", async () => {
    const { token, id } = await newToken();
    const found = (await ask({ bearer: token })) as Principal;
    await here.apiTokens.revoke(id, { password: TEST_PASSWORD }, acting(ada));
    expect(here.authenticator.stillValid(found)).toBe(false);
  });

  it("ends an open request when the user of its API token loses a role", async () => {
    await addAdmin(mesh);
    const { token } = await newToken();
    const found = (await ask({ bearer: token })) as Principal;
    const {
      version: _,
      issuedAt: __,
      ...user
    } = mesh.trust.view.users.get(ada.userId ?? "") ?? mesh.authority.user.user;
    await mesh.trust.publish([mesh.trust.sign({ ...user, roles: ["monitor"] }, [mesh.authority])]);
    // A later request caches the token again.
    await ask({ bearer: token });
    expect(here.authenticator.stillValid(found)).toBe(false);
  });

  it("does not compute an API token's rights again while the trust view is unchanged", async () => {
    const found = (await ask({ bearer: (await newToken()).token })) as Principal;
    const findUser = vi.spyOn(mesh.trust.view.users, "get");
    expect(here.authenticator.stillValid(found)).toBe(true);
    expect(findUser).not.toHaveBeenCalled();
  });

  it("reveals nothing about a token to a caller who only knows its id", async () => {
    const { token, id } = await newToken();
    await here.apiTokens.revoke(id, { password: TEST_PASSWORD }, acting(ada));
    const guessed = `pic_${id}_${"A".repeat(43)}`;
    const unknown = `pic_${"0".repeat(16)}_${"A".repeat(43)}`;
    const messages = [await failure(ask({ bearer: guessed })), await failure(ask({ bearer: unknown }))];
    expect(messages[0]?.message).toBe(messages[1]?.message);
    expect(messages.map(({ message }) => message).join()).not.toContain(token);
  });

  it("accepts a client certificate signed by the authority until it expires", async () => {
    await certify(new Date(mesh.clock.now() + 60_000).toISOString());
    const found = await ask({ clientCertificate: FINGERPRINT });
    expect(found).toMatchObject({ userName: "ada", via: "client-certificate", credentialId: FINGERPRINT });
    expect(here.authenticator.stillValid(found as Principal)).toBe(true);
    await mesh.clock.advance(60_000);
    expect((await failure(ask({ clientCertificate: FINGERPRINT }))).code).toBe("UNAUTHENTICATED");
    expect(here.authenticator.stillValid(found as Principal)).toBe(false);
  });

  it("treats a Unix user as a local user, distinct from the mesh user of the same name", async () => {
    const found = (await ask({ unixUser: "ada" })) as Principal;
    expect(found).toMatchObject({ userId: null, userName: "unix:ada", via: "unix-group", canUnseal: false });
    expect(here.authenticator.stillValid(found)).toBe(true);
    const may = (verb: Verb, resource: Resource, name?: string) =>
      authorize(found, { verb, resource, ...(name === undefined ? {} : { name }) }) === undefined;
    const own = mesh.node.node;
    const other = testNode(1).key.node;
    expect([may("list", "nodes"), may("list", "events"), may("create", "gpio")]).toEqual([true, true, true]);
    for (const [verb, resource] of [
      ["create", "gpio-stops"],
      ["update", "nodes"],
      ["get", "logs"],
    ] as const) {
      expect([own, other, undefined].map((name) => may(verb, resource, name))).toEqual([true, false, false]);
    }
    for (const resource of ["users", "audit", "kubeconfigs", "join-tokens", "backups"] as const) {
      expect(may("list", resource) || may("get", resource, own)).toBe(false);
    }
    const token = await newToken();
    expect(await ask({ bearer: token.token, unixUser: "mona" }).catch(() => undefined)).toMatchObject({
      userName: "ada",
    });
  });

  it("rate-limits an address that sends invalid tokens, but still accepts valid ones", async () => {
    const { token } = await newToken();
    await ask({ bearer: token }, "10.0.0.9");
    for (let count = 0; count < 20; count++) await failure(ask({ bearer: `pic_${count}` }, "10.0.0.9"));
    const error = await failure(ask({ bearer: "pic_x" }, "10.0.0.9"));
    expect(error.code).toBe("RESOURCE_EXHAUSTED");
    expect(error.details.retryAfterMs).toBeGreaterThan(0);
    expect(await ask({ bearer: token }, "10.0.0.9")).toBeDefined();
    expect(await ask({ bearer: (await newToken()).token }, "10.0.0.9")).toBeDefined();
    expect(await ask({ session: secret }, "10.0.0.9")).toBeDefined();
    expect((await failure(ask({ bearer: "pic_x" }, "10.0.0.10"))).code).toBe("UNAUTHENTICATED");
  });

  it("applies a role change on the next request, for every kind of credential", async () => {
    await addAdmin(mesh);
    const { token } = await newToken();
    await certify(new Date(mesh.clock.now() + 60_000).toISOString());
    const jwt = (await here.sessions.jwt(acting(ada), { session: secret })).token;
    const all = [{ session: secret }, { bearer: token }, { bearer: jwt }, { clientCertificate: FINGERPRINT }];
    for (const credentials of all) expect((await ask(credentials))?.roles).toEqual(["admin"]);
    const {
      version: _,
      issuedAt: __,
      ...user
    } = mesh.trust.view.users.get(ada.userId ?? "") ?? mesh.authority.user.user;
    await mesh.trust.publish([mesh.trust.sign({ ...user, roles: ["monitor"] }, [mesh.authority])]);
    for (const credentials of all) expect((await ask(credentials))?.roles).toEqual(["monitor"]);
    await mesh.trust.publish([mesh.trust.sign({ ...user, disabled: true }, [mesh.authority])]);
    for (const credentials of all) expect((await failure(ask(credentials))).code).toBe("UNAUTHENTICATED");
  });

  it("reports a session's expiry to within 30 seconds", async () => {
    await mesh.clock.advance(3_600_000);
    const found = await ask({ session: secret });
    const left = Date.parse(found?.idleExpiresAt ?? "") - mesh.clock.now();
    expect(Math.abs(left - 8 * 3_600_000)).toBeLessThanOrEqual(30_000);
    expect(Date.parse(found?.expiresAt ?? "") - mesh.clock.now()).toBe(7 * 86_400_000 - 3_600_000);
  });

  it("accepts a known token or certificate from a rate-limited address", async () => {
    await certify(new Date(mesh.clock.now() + 60_000).toISOString());
    const { token } = await newToken();
    for (let count = 0; count < 50; count++) await failure(ask({ bearer: `pic_${count}` }));
    expect((await failure(ask({ clientCertificate: "cd".repeat(32) }))).code).toBe("RESOURCE_EXHAUSTED");
    expect((await ask({ clientCertificate: FINGERPRINT }))?.userName).toBe("ada");
    expect((await ask({ bearer: token }))?.userName).toBe("ada");
  });

  it("handles a flood of garbage tokens in bounded memory", async () => {
    const garbage = ["", ".", "a.b.c", "pic_", "x".repeat(10_000), "\0", "💥.💥.💥"];
    for (let count = 0; count < 5_000; count++) {
      const text = `${garbage[count % garbage.length]}${count}`;
      await failure(ask({ bearer: text }, `10.${count >> 8}.${count & 255}.1`));
    }
    expect(here.limit.size).toBeLessThanOrEqual(4_096);
    expect(await ask({ session: secret })).toBeDefined();
  });

  it("authenticates a repeated request in under 100 microseconds", async () => {
    const { token } = await newToken();
    const jwt = (await here.sessions.jwt(acting(ada), { session: secret })).token;
    for (const credentials of [{ session: secret }, { bearer: token }, { bearer: jwt }]) {
      const once = async () => {
        const principal = await ask(credentials);
        if (
          principal === undefined ||
          authorize(principal, { verb: "get", resource: "nodes" }) !== undefined
        ) {
          throw new Error("expected to be allowed");
        }
      };
      for (let count = 0; count < 500; count++) await once();
      const totalMs = await cpuTimeMs(async () => {
        for (let count = 0; count < 2_000; count++) await once();
      });
      const microseconds = (totalMs / 2_000) * 1_000;
      // 2 us, and 7 for the 800 characters of a JWT, where a hot read takes 300. Loose, for a shared machine.
      expect(microseconds).toBeLessThan(100);
    }
  });
});
