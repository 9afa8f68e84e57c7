import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { HOUR_MS, type NodeId } from "@pi-controller/schema";
import { TEST_PASSWORD, type TestMesh, testMesh, testNode } from "@pi-controller/trust/testing";
import { SignJWT } from "jose";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { CredentialAuthenticator } from "../authentication/authenticator.ts";
import { FAILOVER_PROOF_TYPE } from "../contract/index.ts";
import { acting, origin, type TestLogins, testLogins } from "../testing/logins.ts";
import { createEvidence } from "./evidence.ts";
import { FailoverPasses } from "./failover.ts";

const ENTRY = testNode("entry");
const OWNER = testNode("owner");
const REFUSED = { code: "UNAUTHENTICATED" };
const ENDED = { ...REFUSED, details: { fields: [{ field: "session" }] } };

let mesh: TestMesh;
let home: TestLogins;
let passes: FailoverPasses;
let published: Set<string>;
beforeEach(async () => {
  mesh = await testMesh();
  home = await testLogins(mesh.trust, mesh.clock, mesh.node.key);
  published = new Set();
  passes = new FailoverPasses({
    ...home,
    nodeKey: mesh.node.key,
    published: {
      add: async (id) => void published.add(`${mesh.node.node}/${id}`),
      has: (node, id) => published.has(`${node}/${id}`),
    },
  });
});
afterEach(async () => {
  await home.dispose();
  mesh.dispose();
});

function newKey() {
  const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const point = publicKey.export({ type: "spki", format: "der" }).subarray(-65);
  return { privateKey, publicKey: point.toString("base64url") };
}

/** Logs in, and gets a pass as a page does. */
async function openPage(remember = true) {
  const login = await home.sessions.login({ userName: "ada", password: TEST_PASSWORD, remember }, origin());
  const { privateKey, publicKey } = newKey();
  const pass = await passes.issue(publicKey, acting(login.principal), { session: login.secret });
  async function tokenFor(node: NodeId, key: KeyObject = privateKey, aheadMs = 0): Promise<string> {
    const claims = { aud: node, iat: Math.floor((mesh.trust.now() + aheadMs) / 1_000) };
    const proof = new SignJWT(claims).setProtectedHeader({ alg: "ES256", typ: FAILOVER_PROOF_TYPE });
    return `${pass.token}~${await proof.sign(key)}`;
  }
  return { ...login, pass, privateKey, tokenFor };
}

function member({ key: nodeKey, node }: typeof ENTRY) {
  const components = { trust: mesh.trust, clock: mesh.clock, failover: async () => passes };
  const authenticator = new CredentialAuthenticator({ ...components, sessions: home.store, node });
  const evidence = createEvidence({ ...components, store: home.store, nodeKey, authenticator });
  return { evidence, authenticate: (bearer: string) => authenticator.authenticate({ bearer }, origin()) };
}

describe("a failover pass", () => {
  it("ends with a logout that its own node has not heard of", async () => {
    const { principal, tokenFor } = await openPage();
    await mesh.trust.publish([
      mesh.trust.sign({ kind: "logout", user: principal.userId ?? "" }, [mesh.authority]),
    ]);
    await expect(member(ENTRY).authenticate(await tokenFor(ENTRY.node))).rejects.toMatchObject(ENDED);
  });

  it("allows only operating devices, the emergency stop and reading the overview", async () => {
    const { tokenFor } = await openPage();
    expect(await member(ENTRY).authenticate(await tokenFor(ENTRY.node))).toMatchObject({
      userName: "ada",
      rulesOnly: true,
      rules: [
        { verbs: ["list"], resources: ["devices"] },
        { verbs: ["update"], resources: ["device-controls"] },
        { verbs: ["create"], resources: ["gpio-stops"] },
        { verbs: ["list"], resources: ["clusters", "gpio", "nodes", "operations"] },
        { verbs: ["get"], resources: ["clusters", "topology"] },
      ],
    });
  });

  it("is refused without a proof by its own key for this node", async () => {
    const { pass, tokenFor } = await openPage();
    const tokens = [
      pass.token,
      `${pass.token}~`,
      await tokenFor(ENTRY.node, newKey().privateKey),
      await tokenFor(OWNER.node),
    ];
    for (const token of tokens)
      await expect(member(ENTRY).authenticate(token)).rejects.toMatchObject(REFUSED);
  });

  it("is refused with a proof that is three minutes old, or that far ahead", async () => {
    const { privateKey, tokenFor } = await openPage();
    const { authenticate } = member(ENTRY);
    await expect(authenticate(await tokenFor(ENTRY.node, privateKey, 182_000))).rejects.toMatchObject(
      REFUSED,
    );
    const token = await tokenFor(ENTRY.node);
    await authenticate(token);
    await mesh.clock.advance(180_000);
    await expect(authenticate(token)).rejects.toMatchObject(REFUSED);
  });

  it("is refused as soon as its session is withdrawn", async () => {
    const token = await (await openPage()).tokenFor(ENTRY.node);
    const { authenticate } = member(ENTRY);
    await authenticate(token);
    published.clear();
    await expect(authenticate(token)).rejects.toThrow("its session has ended");
    await expect(authenticate(token)).rejects.toMatchObject(ENDED);
  });

  it("is not reported as ended because of a wrong clock or address", async () => {
    const { privateKey, tokenFor } = await openPage();
    for (const token of [await tokenFor(ENTRY.node, privateKey, HOUR_MS), await tokenFor(OWNER.node)])
      await expect(member(ENTRY).authenticate(token)).rejects.not.toMatchObject(ENDED);
  });

  it("is refused after a change of the password", async () => {
    const { principal, tokenFor } = await openPage();
    const change = { password: TEST_PASSWORD, newPassword: "seven violet ferns need water" };
    await home.sessions.changePassword(change, acting(principal));
    await expect(member(ENTRY).authenticate(await tokenFor(ENTRY.node))).rejects.toMatchObject(ENDED);
  });

  it("is refused once its user must set up a second factor", async () => {
    const token = await (await openPage()).tokenFor(ENTRY.node);
    const bearer = await passes.verify(token, ENTRY.node);
    const { view } = mesh.trust;
    expect(bearer.renewed(view, mesh.trust.now())).toBeDefined();
    expect(
      bearer.renewed({ ...view, secondFactorRequiredOf: "everybody" }, mesh.trust.now()),
    ).toBeUndefined();
  });

  it("lasts as long as an unused session", async () => {
    const [brief, remembered] = [await openPage(false), await openPage(true)];
    expect([brief.pass.remembered, remembered.pass.remembered]).toEqual([false, true]);
    const { authenticate } = member(ENTRY);
    await mesh.clock.advance(9 * HOUR_MS);
    await expect(authenticate(await brief.tokenFor(ENTRY.node))).rejects.toMatchObject(REFUSED);
    await mesh.clock.advance(29 * 24 * HOUR_MS);
    expect(await authenticate(await remembered.tokenFor(ENTRY.node))).toBeDefined();
    await mesh.clock.advance(24 * HOUR_MS);
    await expect(authenticate(await remembered.tokenFor(ENTRY.node))).rejects.toMatchObject(REFUSED);
  });

  it("counts as evidence only from the node that the page has chosen", async () => {
    const { principal, tokenFor } = await openPage();
    const bearer = await tokenFor(ENTRY.node);
    const text = await member(ENTRY).evidence.of(acting(principal), { bearer }, OWNER.node);
    const { evidence } = member(OWNER);
    expect(await evidence.verify(text, ENTRY.node)).toMatchObject({ userName: "ada", rulesOnly: true });
    await expect(evidence.verify(text, mesh.node.node)).rejects.toMatchObject(REFUSED);
  });

  it("is not issued for a key that is not on the curve", async () => {
    const { principal, secret } = await home.sessions.login(
      { userName: "ada", password: TEST_PASSWORD },
      origin(),
    );
    const point = Buffer.alloc(65, 4).toString("base64url");
    await expect(passes.issue(point, acting(principal), { session: secret })).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
    });
    expect(published.size).toBe(0);
  });

  it("is not issued without a session", async () => {
    const { principal, secret } = await openPage();
    const { token } = await home.sessions.jwt(acting(principal), { session: secret });
    const ofJwt = await member(ENTRY).authenticate(token);
    await expect(
      passes.issue(newKey().publicKey, acting(ofJwt ?? principal), { bearer: token }),
    ).rejects.toThrow("Only the session of a browser");
  });
});
