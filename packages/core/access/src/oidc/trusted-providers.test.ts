import { silentLogger } from "@pi-controller/runtime";
import { DAY_MS } from "@pi-controller/schema";
import { MAX_PROVIDER_KEYS, newSeed, newUser, type StatementOf } from "@pi-controller/trust";
import { TEST_PASSWORD, testMesh } from "@pi-controller/trust/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { jwtSource } from "../sessions/jwt-source.ts";
import { acting, origin } from "../testing/logins.ts";
import { DIGEST, testMembers } from "../testing/members.ts";
import {
  CALLBACK_URL,
  goThere,
  TEST_CLIENT,
  type TestProvider,
  testProvider,
} from "../testing/oidc-provider.ts";
import { loginKeyOf } from "../tokens/login-key.ts";
import { createOidcLogins } from "./oidc.ts";
import { OidcProvider, parseOidcOptions } from "./provider.ts";
import { TrustedProviders } from "./trusted-providers.ts";

const SUBJECT = "mona-monitor";
const confirmation = { password: TEST_PASSWORD };
/** The test key of RFC 8037, with which the provider never signs. */
const OTHER_KEY = { kty: "OKP", crv: "Ed25519", x: "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo" } as const;

let provider: TestProvider;
beforeAll(async () => {
  // The provider warns that it is set up for tests.
  vi.spyOn(console, "warn").mockImplementation(() => undefined);
  provider = await testProvider();
});
afterAll(async () => {
  await provider.stop();
  vi.restoreAllMocks();
});

/** Trusts the provider, and logs in mona, an admin and monitor whom the provider confirms only as a monitor. */
async function start() {
  const mesh = await testMesh();
  onTestFinished(() => mesh.dispose());
  const { authority, clock, hasher, trust } = mesh;
  // The provider dates its tokens by the real clock.
  clock.jumpTo(Date.now());
  const members = await testMembers(trust, clock, authority);
  const { here } = members;
  const fields = { name: "mona", roles: ["admin", "monitor"], oidcSubject: SUBJECT, createdMs: trust.now() };
  const { envelopes, key } = await newUser(
    { signer: trust, hasher },
    { ...fields, ...confirmation },
    authority,
  );
  await trust.publish(envelopes);
  const components = { ...here, clock, logger: silentLogger, validSignatures: async () => here.signatures };
  const own = parseOidcOptions({
    issuer: provider.issuer,
    clientId: TEST_CLIENT,
    label: "The Works",
    roleClaim: "groups",
  });
  const providers = new TrustedProviders(components, { provider: own });
  const oidc = createOidcLogins(components, { node: here.nodeKey.node, provider: own });
  const admin = acting((await here.sessions.login({ userName: "ada", ...confirmation }, origin())).principal);
  const { id } = await providers.trust(confirmation, admin);
  const login = async () => {
    const { location, state } = await oidc.begin(origin(), CALLBACK_URL);
    return oidc.complete({ url: await goThere(location, SUBJECT), state }, origin());
  };
  const { principal, secret } = await login();
  const credentials = { session: secret };
  const { source } = jwtSource({ principal }, credentials, here);
  if (source.via !== "oidc") throw new Error("It is an OpenID login");
  const restate = async (statement: StatementOf<"user" | "oidc-provider">) => {
    await trust.publish([trust.sign({ ...statement, version: statement.version + 1 }, [authority])]);
  };
  const changeProvider = (change: Partial<StatementOf<"oidc-provider">>) => {
    const statement = trust.view.oidcProviders.get(id);
    if (statement === undefined) throw new Error("The provider is trusted");
    return restate({ ...statement, ...change });
  };
  const changeMona = (change: Partial<StatementOf<"user">>) => restate({ ...key.user, ...change });
  return {
    ...members,
    admin,
    changeMona,
    changeProvider,
    clock,
    components,
    credentials,
    id,
    login,
    own,
    principal,
    providers,
    source,
    trust,
  };
}

describe("a login through a trusted provider", () => {
  it("can call other nodes and sign with its confirmed roles, without contacting the provider", async () => {
    const { credentials, forward, sign, there } = await start();
    const requests = provider.requests();
    const mona = { userName: "mona", roles: ["monitor"], canUnseal: false };
    expect(await forward(credentials)).toMatchObject(mona);
    expect(await there.intents.verify(await sign(credentials), DIGEST)).toMatchObject(mona);
    expect(provider.requests()).toBe(requests);
  });

  it("cannot be impersonated by a node that has only seen its ID token", async () => {
    const { forge, here, source, stolen } = await start();
    const loginSeed = newSeed();
    const claims = { ...source.claims, loginKey: loginKeyOf(loginSeed) };
    for (const thief of [stolen, here]) {
      const withoutKey = { ...source, loginSeed, nodeKey: thief.nodeKey };
      await expect(forge(thief, withoutKey)).rejects.toThrow("has not logged in on the node");
      await expect(forge(thief, { ...withoutKey, claims })).rejects.toThrow("belongs to another login");
    }
    await expect(forge(stolen, { ...source, nodeKey: stolen.nodeKey })).rejects.toThrow(
      "belongs to another login",
    );
  });

  it("cannot be used to impersonate another user, even with an altered ID token", async () => {
    const { admin, forge, here, source } = await start();
    const asAda = { ...source.claims, sub: admin.principal.userId ?? "" };
    await expect(forge(here, { ...source, claims: asAda })).rejects.toThrow("not linked");
    const [header, payload = "", signature] = String(source.claims["idToken"]).split(".");
    const changed = Buffer.from(Buffer.from(payload, "base64url").toString().replaceAll("monitor", "admin"));
    const unsigned = Buffer.from('{"alg":"none"}').toString("base64url");
    for (const idToken of [
      `${header}.${changed.toString("base64url")}.${signature}`,
      `${unsigned}.${payload}.`,
      "",
    ]) {
      const claims = { ...source.claims, idToken };
      await expect(forge(here, { ...source, claims })).rejects.toThrow("not signed with a known key");
    }
  });

  it.each([{ clientId: "another-program" }, { issuer: "https://login.example.org" }])(
    "is refused if the mesh expects %j",
    async (change) => {
      const { changeProvider, credentials, forward } = await start();
      await changeProvider(change);
      await expect(forward(credentials)).rejects.toThrow("not issued for this mesh");
    },
  );

  it("cannot be extended by its node, but its lasting signatures stay valid", async () => {
    const { clock, credentials, forge, here, sign, source, there } = await start();
    const signature = await sign(credentials);
    await clock.advance(6 * DAY_MS);
    expect(await forge(here, source)).toMatchObject({ userName: "mona" });
    await clock.advance(2 * DAY_MS);
    await expect(forge(here, source)).rejects.toThrow("login has expired");
    expect(await there.intents.verifyLasting(signature, DIGEST)).toMatchObject({ userName: "mona" });
  });

  it.each([
    [{ disabled: true }, "disabled"],
    [{ oidcSubject: null }, "not linked"],
    [{ sessionsSince: 2 }, "must log in again"],
  ])("stops working on all nodes when its user changes to %j", async (change, reason) => {
    const { changeMona, forge, here, source } = await start();
    await changeMona(change);
    await expect(forge(here, source)).rejects.toThrow(reason);
  });

  it("cannot be forwarded by a revoked node", async () => {
    const { forge, here, revoke, source } = await start();
    await revoke(here);
    await expect(forge(here, source)).rejects.toThrow("not issued by a member");
  });

  it("stays invalid after the provider is revoked, even if it is trusted again", async () => {
    const { admin, credentials, forge, forward, here, id, login, providers, sign, source, there } =
      await start();
    const signature = await sign(credentials);
    await providers.revoke(id, confirmation, admin);
    await expect(forward(credentials)).rejects.toThrow("session has expired");
    await expect(login()).rejects.toThrow("An admin has revoked The Works");
    await expect(there.intents.verifyLasting(signature, DIGEST)).rejects.toThrow("unknown or revoked");
    const again = await providers.trust(confirmation, admin);
    await expect(forge(here, source)).rejects.toThrow("unknown or revoked");
    const claims = { ...source.claims, provider: again.id };
    await expect(forge(here, { ...source, claims })).rejects.toThrow("belongs to another login");
    expect(await forward({ session: (await login()).secret })).toMatchObject({ userName: "mona" });
  });

  it("keeps what it has signed through more key rotations than a statement can hold", async () => {
    const { admin, credentials, here, own, providers, sign } = await start();
    const signature = await sign(credentials);
    here.signatures.push(signature);
    const published = vi.spyOn(OidcProvider.prototype, "signingKeys");
    onTestFinished(() => published.mockRestore());
    for (const round of [1, 2]) {
      const keys = Array.from({ length: MAX_PROVIDER_KEYS / 2 }, (_, index) => ({
        ...OTHER_KEY,
        kid: `${round}-${index}`,
      }));
      published.mockResolvedValue({ issuer: own.issuer, jwksUri: own.issuer, keys });
      await providers.trust(confirmation, admin);
    }
    expect(await here.intents.verifyLasting(signature, DIGEST)).toMatchObject({ userName: "mona" });
  });

  it("cannot sign after a provider key rotation until an admin trusts the new key", async () => {
    const { admin, changeProvider, credentials, forward, id, providers, sign, trust } = await start();
    await changeProvider({ keys: [OTHER_KEY] });
    provider.setDown(true);
    onTestFinished(() => provider.setDown(false));
    await expect(forward(credentials)).rejects.toThrow("pictl users oidc-providers trust");
    provider.setDown(false);
    expect(await forward(credentials)).toMatchObject({ userName: "mona" });
    const refusal = {
      code: "PERMISSION_DENIED",
      message: expect.stringContaining("pictl users oidc-providers trust"),
    };
    await expect(sign(credentials)).rejects.toMatchObject(refusal);
    await providers.trust(confirmation, admin);
    await providers.trust(confirmation, admin);
    expect(trust.view.oidcProviders.get(id)?.keys).toMatchObject([{ kty: "RSA" }, OTHER_KEY]);
    await sign(credentials);
  });

  it("reports an ID token that is too long to forward", async () => {
    const { credentials, here, principal } = await start();
    const session = here.store.get(principal.credentialId);
    const oidcGrant = { idToken: "x".repeat(2_049), loginSeed: "" };
    const store = { get: () => session && { ...session, oidcGrant } };
    expect(() => jwtSource({ principal }, credentials, { ...here, store })).toThrow("fewer claims");
  });
});

describe("TrustedProviders", () => {
  it("requires an admin's password, a configured provider and a known id", async () => {
    const { admin, components, id, principal, providers } = await start();
    await expect(providers.revoke(id, { password: "wrong" }, admin)).rejects.toMatchObject({
      code: "UNAUTHENTICATED",
    });
    await expect(providers.trust(confirmation, acting(principal))).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
    });
    await expect(providers.revoke("0".repeat(16), confirmation, admin)).rejects.toMatchObject({
      code: "NOT_FOUND",
    });
    const without = new TrustedProviders(components, { provider: undefined });
    await expect(without.trust(confirmation, admin)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    expect(without.list()).toMatchObject([{ id, issuer: provider.issuer, state: "trusted" }]);
  });

  it("trusts only one issuer at a time", async () => {
    const { admin, changeProvider, id, providers } = await start();
    await changeProvider({ issuer: "https://login.example.org" });
    await expect(providers.trust(confirmation, admin)).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: expect.stringContaining("already trusts https://login.example.org"),
    });
    await providers.revoke(id, confirmation, admin);
    expect(await providers.trust(confirmation, admin)).toMatchObject({ issuer: provider.issuer });
  });

  it("revokes all existing entries for an issuer, but not later ones", async () => {
    const { admin, components, id, own, providers } = await start();
    const withoutClaim = new TrustedProviders(components, { provider: { ...own, roleClaim: undefined } });
    await withoutClaim.trust(confirmation, admin);
    const states = () => providers.list().map(({ state }) => state);
    await providers.revoke(id, confirmation, admin);
    expect(states()).toEqual(["revoked", "revoked"]);
    await providers.trust(confirmation, admin);
    await providers.revoke(id, confirmation, admin);
    expect(states()).toContain("trusted");
  });

  it.each([{ roleClaim: undefined }, { clientId: "another-node" }])(
    "also rejects a revoked provider on a node with the setting %o",
    async (setting) => {
      const { admin, components, id, own, providers, there } = await start();
      const oidc = createOidcLogins(components, {
        node: there.nodeKey.node,
        provider: { ...own, ...setting },
      });
      await oidc.begin(origin(), CALLBACK_URL);
      await providers.revoke(id, confirmation, admin);
      await expect(oidc.begin(origin(), CALLBACK_URL)).rejects.toThrow("An admin has revoked The Works");
    },
  );

  it("ignores a provider that only a node has signed", async () => {
    const { id, stolen, trust } = await start();
    const statement = trust.view.oidcProviders.get(id);
    if (statement === undefined) throw new Error("The provider is trusted");
    await trust.merge([trust.sign({ ...statement, id: "1".repeat(16) }, [stolen.nodeKey])]);
    expect([...trust.view.oidcProviders.keys()]).toEqual([id]);
  });
});
