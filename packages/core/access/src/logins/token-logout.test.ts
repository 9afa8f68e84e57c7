import { hash } from "node:crypto";
import { DAY_MS } from "@pi-controller/schema";
import {
  privateKeyOfSeed,
  refoundMesh,
  type SigningKey,
  savedStatements,
  signWith,
  verifySaved,
} from "@pi-controller/trust";
import { TEST_PASSWORD as password, testMesh, testNode } from "@pi-controller/trust/testing";
import { expect, it, onTestFinished } from "vitest";
import { findApiToken } from "../authentication/bearer.ts";
import { acting, origin, testLogins } from "../testing/logins.ts";
import { Intents } from "../tokens/intents.ts";
import { MeshLogins, type MeshLoginsComponents } from "./mesh-logins.ts";

const DIGEST = hash("sha256", "water the garden");

async function start() {
  const mesh = await testMesh();
  const { clock, trust } = mesh;
  const here = await testLogins(trust, clock, mesh.node.key);
  onTestFinished(async () => {
    await here.dispose();
    mesh.dispose();
  });
  const ada = acting((await here.sessions.login({ userName: "ada", password }, origin())).principal);
  const newToken = () => here.apiTokens.create({ name: "pictl", expiresInDays: 90, password }, ada);
  const { id, token: bearer } = await newToken();
  const caller = acting(
    (await here.authenticator.authenticate({ bearer }, origin())) ?? expect.unreachable(),
  );
  const intents = new Intents({ trust, store: here.store, nodeKey: mesh.node.key });
  const signature = await intents.sign(caller, { bearer }, DIGEST, DAY_MS);
  const logins = new MeshLogins({
    trust,
    validSignatures: async () => [signature],
  } as unknown as MeshLoginsComponents);
  async function logOut(): Promise<void> {
    await logins.logOutToken(caller, { bearer });
    await clock.advance(1);
  }
  const use =
    (view = trust.view, text = bearer) =>
    () =>
      findApiToken(text, view, trust.now());
  const { seed, token } = findApiToken(bearer, trust.view, trust.now());
  const { expiresAt, user } = token;
  const ownKey: SigningKey = {
    signer: { kind: "user", user },
    sign: (bytes) => signWith(privateKeyOfSeed(seed), bytes),
  };
  /** Merges a logout that another member has sent. */
  const offer = (dates: { readonly endedAt: string; readonly expiresAt?: string }, key = ownKey) =>
    trust.merge([trust.sign({ kind: "token-logout", token: id, user, expiresAt, ...dates }, [key])]);
  return { ada, expiresAt, id, intents, logins, logOut, mesh, newToken, offer, signature, use, user };
}

it("ends the token on every node", async () => {
  const { logOut, mesh, use } = await start();
  await logOut();
  expect(use(mesh.another().view)).toThrow("The API token has expired");
});

it("leaves the user's other tokens valid", async () => {
  const { logOut, mesh, newToken, use } = await start();
  const other = await newToken();
  await logOut();
  expect(use(mesh.trust.view, other.token)).not.toThrow();
});

it("keeps the records that the token has signed", async () => {
  const { intents, logOut, mesh, signature } = await start();
  await logOut();
  await mesh.clock.advance(2 * DAY_MS);
  expect(await intents.examine(signature, DIGEST)).toMatchObject({ problem: undefined });
});

it("keeps a pending request of the token until its own deadline", async () => {
  const { intents, logOut, mesh, signature } = await start();
  await logOut();
  await mesh.clock.advance(DAY_MS / 2);
  expect(await intents.verify(signature, DIGEST)).toMatchObject({ userName: "ada" });
  await mesh.clock.advance(DAY_MS);
  await expect(intents.verify(signature, DIGEST)).rejects.toThrow("it has expired");
});

it("keeps the token ended for all of its former lifetime", async () => {
  const { logOut, mesh, use } = await start();
  await logOut();
  await mesh.clock.advance(89 * DAY_MS);
  mesh.trust.tidy();
  expect(use()).toThrow("The API token has expired");
});

it("refuses a logout that another key has signed", async () => {
  const { mesh, offer, use, user } = await start();
  const dates = { endedAt: new Date(0).toISOString() };
  await offer(dates, mesh.node.key);
  await offer(dates, { signer: { kind: "user", user }, sign: (bytes) => mesh.node.key.sign(bytes) });
  expect(use()).not.toThrow();
});

it("keeps the token ended if its holder signs a later logout", async () => {
  const { expiresAt, logOut, offer, use } = await start();
  await logOut();
  await offer({ endedAt: expiresAt });
  expect(use()).toThrow("The API token has expired");
});

it("keeps the token ended if its holder signs a logout that claims to be out of date", async () => {
  const { logOut, mesh, offer, use } = await start();
  await logOut();
  const past = new Date(mesh.trust.now() - 29 * DAY_MS).toISOString();
  await offer({ expiresAt: past, endedAt: past });
  await mesh.clock.advance(2 * DAY_MS);
  mesh.trust.tidy();
  expect(use()).toThrow("The API token has expired");
});

it("does not let its holder prolong the token", async () => {
  const { expiresAt, id, mesh, offer } = await start();
  const { trust } = mesh;
  const later = new Date(trust.now() + 365 * DAY_MS).toISOString();
  await offer({ expiresAt: later, endedAt: later });
  expect(trust.view.apiTokens.get(id)).toMatchObject({ expiresAt });
  expect(trust.view.tokenLogouts?.get(id)).toMatchObject({ expiresAt });
});

it("does not bring the token back in a restore", async () => {
  const { id, logOut, mesh, newToken } = await start();
  const other = await newToken();
  await logOut();
  const { hasher, node, trust } = mesh;
  const saved = verifySaved(savedStatements(trust), trust.view.meshId, node.node);
  const restorer = { userName: "ada", password, isNewPassword: false };
  const next = testNode("next");
  const foundation = {
    meshName: "home",
    rootCertificate: "PEM",
    rootKey: new Uint8Array(138),
    node: next.key,
    nowMs: trust.now(),
  };
  const restored = await refoundMesh({ hasher }, { ...foundation, restorer, saved });
  const { apiTokens } = verifySaved(restored.envelopes, restored.meshId, next.node).view;
  expect([id, other.id].map((each) => apiTokens.has(each))).toEqual([false, true]);
});

it("refuses a login that is no API token", async () => {
  const { ada, logins } = await start();
  await expect(logins.logOutToken(ada, {})).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
});
