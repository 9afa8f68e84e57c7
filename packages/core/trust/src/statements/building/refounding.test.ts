import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { toBase64Url } from "../../crypto/encoding.ts";
import { newSeed } from "../../crypto/tokens.ts";
import { TEST_PASSWORD, TEST_START_MS, type TestMesh, testMesh } from "../../testing/mesh.ts";
import { testNode } from "../../testing/nodes.ts";
import { passwordKeyring } from "../keyring.ts";
import { verifyAll } from "../view.ts";
import { type Restorer, refoundMesh, savedStatements, verifySaved } from "./refounding.ts";
import { newUser } from "./users.ts";

const ADA: Restorer = { userName: "ada", password: TEST_PASSWORD, isNewPassword: false };
const OTHER_PASSWORD = "staple-staple-staple";

describe("a mesh recreated from a backup", () => {
  let mesh: TestMesh;
  beforeEach(async () => {
    mesh = await testMesh();
    const { authority, hasher, trust } = mesh;
    const bob = {
      name: "bob",
      roles: ["gardener"],
      oidcSubject: null,
      password: OTHER_PASSWORD,
      createdMs: 0,
    };
    const { envelopes, key } = await newUser({ signer: trust, hasher }, bob, authority);
    const role = { kind: "role" as const, name: "gardener", description: "", rules: [], deleted: false };
    const tokenOf = (user: typeof key, id: string) =>
      trust.sign(
        {
          kind: "api-token",
          id,
          user: user.user.id,
          name: "lamp",
          publicKey: toBase64Url(newSeed()),
          scope: null,
          createdAt: new Date(TEST_START_MS).toISOString(),
          expiresAt: new Date(TEST_START_MS + 1e9).toISOString(),
          node: mesh.node.node,
          revoked: false,
        },
        [user],
      );
    await trust.publish([...envelopes, trust.sign(role, [authority])]);
    await trust.publish([tokenOf(key, "b0b0000000000000"), tokenOf(authority.user, "ada0000000000000")]);
  });
  afterEach(() => mesh.dispose());

  const next = testNode("next");
  const refound = (restorer: Restorer, stolen?: boolean) =>
    refoundMesh(mesh, {
      meshName: "home",
      rootCertificate: "PEM",
      rootKey: new Uint8Array(138),
      node: next.key,
      nowMs: TEST_START_MS,
      saved: verifySaved(savedStatements(mesh.trust), mesh.trust.meshId, mesh.node.node),
      restorer,
      stolen,
    });

  it("keeps its users, passwords and tokens under a new mesh id", async () => {
    const { envelopes, meshId } = await refound(ADA);
    const { rejected, view } = verifyAll(envelopes, meshId);
    expect(rejected).toEqual([]);
    expect(meshId).not.toBe(mesh.trust.meshId);
    expect(view.authority).not.toEqual(mesh.trust.view.authority);
    expect([...view.members.keys()]).toEqual([next.node]);
    expect([...view.roles.keys()]).toEqual(["gardener"]);
    expect([...view.apiTokens.keys()].toSorted()).toEqual(["ada0000000000000", "b0b0000000000000"]);
    const keyring = passwordKeyring({ trust: { view }, hasher: mesh.hasher });
    expect((await keyring.unlockUser({ userName: "bob" }, OTHER_PASSWORD)).user.roles).toEqual(["gardener"]);
    const { id } = (await keyring.unlockUser({ userName: "ada" }, TEST_PASSWORD)).user;
    const authority = await keyring.unlockAuthority(id, TEST_PASSWORD);
    expect(authority.seed).not.toEqual(mesh.authority.seed);
  });

  it("lets an admin choose a new password, which discards their tokens", async () => {
    const { envelopes, meshId } = await refound({ ...ADA, password: OTHER_PASSWORD, isNewPassword: true });
    const { rejected, view } = verifyAll(envelopes, meshId);
    expect(rejected).toEqual([]);
    expect([...view.apiTokens.keys()]).toEqual(["b0b0000000000000"]);
    const keyring = passwordKeyring({ trust: { view }, hasher: mesh.hasher });
    const { id } = (await keyring.unlockUser({ userName: "ada" }, OTHER_PASSWORD)).user;
    await expect(keyring.unlockAuthority(id, OTHER_PASSWORD)).resolves.toBeDefined();
    await expect(keyring.unlockUser({ userName: "ada" }, TEST_PASSWORD)).rejects.toThrow("Wrong");
  });

  it.each([
    { stolen: undefined, isNewPassword: false, tokens: 2, certificates: 1 },
    { stolen: undefined, isNewPassword: true, tokens: 1, certificates: 0 },
    { stolen: false, isNewPassword: true, tokens: 2, certificates: 1 },
    { stolen: true, isNewPassword: false, tokens: 0, certificates: 0 },
  ])(
    "keeps $tokens tokens and $certificates client certificates if stolen is $stolen and isNewPassword is $isNewPassword",
    async ({ certificates, isNewPassword, stolen, tokens }) => {
      const { authority, trust } = mesh;
      const certificate = {
        kind: "client-certificate",
        user: authority.user.user.id,
        name: "laptop",
        createdAt: new Date(TEST_START_MS).toISOString(),
        expiresAt: new Date(TEST_START_MS + 1e9).toISOString(),
      } as const;
      await trust.publish([
        trust.sign({ ...certificate, fingerprint: "a".repeat(64), revoked: false }, [authority]),
        trust.sign({ ...certificate, fingerprint: "b".repeat(64), revoked: true }, [authority]),
      ]);
      const { envelopes, meshId } = await refound({ ...ADA, isNewPassword }, stolen);
      const { rejected, view } = verifyAll(envelopes, meshId);
      expect([rejected, view.apiTokens.size, view.clientCertificates.size]).toEqual([
        [],
        tokens,
        certificates,
      ]);
    },
  );

  it("trusts the same OpenID provider", async () => {
    const { authority, trust } = mesh;
    const issuer = "https://login.example.org";
    const provider = {
      id: "01dc000000000000",
      issuer,
      jwksUri: issuer,
      clientId: "pis",
      roleClaim: null,
      keys: [],
    };
    await trust.publish([
      trust.sign({ kind: "oidc-provider", ...provider, loginSeconds: 60, revoked: false }, [authority]),
    ]);
    const { envelopes, meshId } = await refound(ADA);
    expect([...verifyAll(envelopes, meshId).view.oidcProviders.values()]).toMatchObject([provider]);
  });

  it("does not seal its authority to an admin who has only an invitation", async () => {
    const { authority, hasher, trust } = mesh;
    const password = { verifier: newSeed(), wrapKey: newSeed(), invitedUntil: "2100-01-01T00:00:00.000Z" };
    const eve = { name: "eve", roles: ["admin"], oidcSubject: null, password, createdMs: 0 };
    await trust.publish((await newUser({ signer: trust, hasher }, eve, authority)).envelopes);
    const { admin, envelopes, meshId } = await refound(ADA);
    expect(Object.keys(verifyAll(envelopes, meshId).view.authorityBoxes?.boxes ?? {})).toEqual([
      admin.user.id,
    ]);
  });

  it("requires an admin's password and statements from the original mesh", async () => {
    const fieldOf = (field: string) => ({ details: { fields: [{ field }] } });
    await expect(refound({ ...ADA, userName: "bob" })).rejects.toMatchObject(fieldOf("userName"));
    await expect(refound({ ...ADA, password: "wrong" })).rejects.toMatchObject(fieldOf("password"));
    const statements = savedStatements(mesh.trust);
    expect(() => verifySaved(statements, "0".repeat(32), mesh.node.node)).toThrow("missing");
    expect(() => verifySaved(statements, mesh.trust.meshId, next.node)).toThrow("was not a member");
  });

  it("does not need the original mesh's authority", () => {
    const kinds = savedStatements(mesh.trust).map(
      ({ statement }) => (JSON.parse(statement) as { kind: string }).kind,
    );
    expect(kinds).toContain("credential");
    expect(kinds).not.toContain("authority");
  });
});
