import { rulesAllow } from "@pi-controller/schema";
import { refoundMesh, savedStatements, verifySaved } from "@pi-controller/trust";
import { testNode } from "@pi-controller/trust/testing";
import { describe, expect, it } from "vitest";
import { acting, origin } from "../testing/logins.ts";
import { DIGEST } from "../testing/members.ts";
import { Intents } from "../tokens/intents.ts";
import { Users } from "../users/users.ts";
import { password, SecondFactorMesh } from "./second-factors.fixture.ts";

function principalAt(
  mesh: SecondFactorMesh,
  index: number,
  credentials: { session: string } | { bearer: string },
) {
  return mesh.at(index).authenticator.authenticate(credentials, origin());
}

function usersAt(mesh: SecondFactorMesh, index: number): Users {
  return new Users({
    ...mesh.at(index),
    validSignatures: async () => [],
    exchangeWithMajority: async () => true,
  });
}

describe("turning a second factor on", () => {
  it("needs the password and a code of the new key", async () => {
    const mesh = await SecondFactorMesh.start();
    const by = acting((await mesh.logIn(0)).principal);
    const { factors } = mesh.at(0);
    const { secret } = await mesh.run(factors.begin(by));
    await expect(
      mesh.run(factors.confirm({ secret, code: "123456", password: "wrong" }, by)),
    ).rejects.toThrow("password");
    await expect(mesh.run(factors.confirm({ secret, code: "123456", password }, by))).rejects.toThrow(
      "Wrong code",
    );
    expect(factors.status(by).enabledAt).toBeNull();
  });

  it("cannot replace a factor that is on", async () => {
    const mesh = await SecondFactorMesh.start();
    const { by, code, secret } = await mesh.enrol();
    await expect(
      mesh.run(mesh.at(1).factors.confirm({ secret, code: code(), password }, by)),
    ).rejects.toThrow("already have");
  });

  it("ends other sessions and their JWTs, but not the own session, API tokens or signatures", async () => {
    const mesh = await SecondFactorMesh.start();
    const other = await mesh.logIn(1);
    const there = mesh.at(1);
    const [by, credentials] = [acting(other.principal), { session: other.secret }];
    const jwt = await there.sessions.jwt(by, credentials);
    const { token } = await mesh.run(
      there.apiTokens.create({ name: "lamp", expiresInDays: 1, password }, by),
    );
    const intents = new Intents({ ...there, nodeKey: there.peer.node.key });
    const signature = await intents.sign(by, credentials, DIGEST, 60_000);

    const own = await mesh.enrol();
    await expect(principalAt(mesh, 1, credentials)).rejects.toThrow("expired");
    await expect(principalAt(mesh, 2, { bearer: jwt.token })).rejects.toThrow("must log in again");
    const ownJwt = await mesh.at(0).sessions.jwt(own.by, { session: own.session.secret });
    expect(await principalAt(mesh, 2, { bearer: ownJwt.token })).toMatchObject({ userName: "ada" });
    expect(await principalAt(mesh, 2, { bearer: token })).toMatchObject({ userName: "ada" });
    expect(await intents.verifyLasting(signature, DIGEST)).toMatchObject({ userName: "ada" });
  });
});

describe("a second factor", () => {
  it("is turned off only with a code", async () => {
    const mesh = await SecondFactorMesh.start();
    const { by, code, wrongCode } = await mesh.enrol();
    const { factors } = mesh.at(0);
    await expect(mesh.run(factors.disable({ code: wrongCode(), password }, by))).rejects.toThrow(
      "Wrong code",
    );
    await mesh.run(factors.disable({ code: code(), password }, by));
    await mesh.settle();
    await mesh.logIn(2);
  });

  it("gets new recovery codes in place of the old ones", async () => {
    const mesh = await SecondFactorMesh.start();
    const { by, recovery } = await mesh.enrol();
    const { factors } = mesh.at(0);
    const { recoveryCodes } = await mesh.run(factors.renewRecoveryCodes({ code: recovery(0), password }, by));
    expect(factors.status(by).recoveryCodesLeft).toBe(10);
    await expect(mesh.logIn(0, recovery(1))).rejects.toThrow("not one of your current recovery codes");
    await mesh.logIn(0, recoveryCodes[0]);
  });

  it("survives a change of password, as does the session that made it", async () => {
    const mesh = await SecondFactorMesh.start();
    const { by, code, session } = await mesh.enrol();
    const { sessions } = mesh.at(0);
    await mesh.run(sessions.changePassword({ password, newPassword: password }, by));
    await mesh.settle();
    const { token } = await sessions.jwt(by, { session: session.secret });
    expect(await principalAt(mesh, 1, { bearer: token })).toMatchObject({ userName: "ada" });
    await expect(mesh.logIn(1)).rejects.toThrow("needs a code");
    await mesh.logIn(1, code());
  });

  it("cannot be removed or rolled back by a node or another user", async () => {
    const mesh = await SecondFactorMesh.start();
    const { by, code } = await mesh.enrol("bob");
    const { keyring, peer, trust } = mesh.at(0);
    const user = by.principal.userId ?? "";
    await mesh.run(mesh.at(0).factors.disable({ code: code(), password }, by));
    const turnedOff = trust.envelopes([`second-factor/${user}`]);
    await mesh.settle();
    await mesh.enrol("bob");
    const ada = await keyring.unlockUser({ userName: "ada" }, password);
    const forged = [peer.node.key, ada].flatMap((key) => [
      trust.sign({ kind: "second-factor", user, factor: null, sessionsSince: 1 }, [key]),
      trust.sign({ kind: "login-policy", secondFactor: "nobody" }, [key]),
    ]);
    expect((await mesh.at(1).trust.merge([...turnedOff, ...forged])).accepted).toEqual([]);
    await expect(mesh.logIn(1, undefined, "bob")).rejects.toThrow("needs a code");
  });
});

describe("an admin", () => {
  async function start() {
    const mesh = await SecondFactorMesh.start();
    const [ada, bob] = [await mesh.enrol(), await mesh.enrol("bob")];
    return { mesh, ada, bob, bobId: bob.by.principal.userId ?? "", adaId: ada.by.principal.userId ?? "" };
  }

  it("resets another user's factor, which ends their sessions and lets them set up a new one", async () => {
    const { ada, bob, bobId, mesh } = await start();
    expect(usersAt(mesh, 1).get(bobId, ada.by).secondFactor).toMatchObject({ recoveryCodesLeft: 10 });
    await mesh.run(mesh.at(1).factors.reset(bobId, { password }, ada.by));
    await mesh.settle();
    expect(usersAt(mesh, 1).get(bobId, ada.by).secondFactor).toBeUndefined();
    await expect(principalAt(mesh, 0, { session: bob.session.secret })).rejects.toThrow("expired");
    await mesh.logIn(2, (await mesh.enrol("bob")).code(), "bob");
  });

  it("removes a user's factor by resetting their password", async () => {
    const { ada, bobId, mesh } = await start();
    await mesh.run(usersAt(mesh, 0).change(bobId, { newPassword: password, password }, ada.by));
    await mesh.settle();
    await mesh.logIn(1, undefined, "bob");
  });

  it("keeps a factor removed although its user has renewed the recovery codes on the other side of a partition", async () => {
    const mesh = await SecondFactorMesh.start();
    const bob = await mesh.enrol("bob");
    const ada = acting((await mesh.logIn(1)).principal);
    const heal = mesh.isolate(1);
    await mesh.run(mesh.at(1).factors.reset(bob.by.principal.userId ?? "", { password }, ada));
    let code = bob.recovery(0);
    for (let round = 0; round < 2; round++) {
      const { recoveryCodes } = await mesh.run(
        mesh.at(0).factors.renewRecoveryCodes({ code, password }, bob.by),
      );
      code = recoveryCodes[0] ?? "";
    }
    await heal();
    expect(mesh.at(0).factors.status(bob.by).enabledAt).toBeNull();
  });

  it("does not remove a later factor with an old reset that arrives after a password reset", async () => {
    const { ada, bobId, mesh } = await start();
    const { factors, trust } = mesh.at(0);
    await mesh.run(factors.reset(bobId, { password }, ada.by));
    const oldReset = trust.envelopes([`second-factor/${bobId}`]);
    await mesh.settle();
    await mesh.enrol("bob");
    await mesh.run(usersAt(mesh, 0).change(bobId, { newPassword: password, password }, ada.by));
    await mesh.settle();
    await mesh.enrol("bob");
    expect((await trust.merge(oldReset)).accepted).toEqual([]);
    await expect(mesh.logIn(0, undefined, "bob")).rejects.toThrow("needs a code");
  });

  it("cannot remove their own factor without a code", async () => {
    const { ada, adaId, mesh } = await start();
    await expect(mesh.at(0).factors.reset(adaId, { password }, ada.by)).rejects.toThrow("your own");
    await expect(usersAt(mesh, 0).change(adaId, { newPassword: password, password }, ada.by)).rejects.toThrow(
      "without a code",
    );
  });

  it.each([false, true])(
    "restores factors, used codes and the requirement (new password: %s)",
    async (isNewPassword) => {
      const { ada, adaId, bob, bobId, mesh } = await start();
      const { factors, hasher, peer, trust } = mesh.at(0);
      await mesh.logIn(0, bob.recovery(0), "bob");
      await mesh.run(factors.require({ requiredOf: "everybody", password }, ada.by));
      const next = testNode("next");
      const { envelopes, meshId } = await refoundMesh(
        { hasher },
        {
          meshName: "home",
          rootCertificate: "PEM",
          rootKey: new Uint8Array(138),
          node: next.key,
          nowMs: trust.now(),
          saved: verifySaved(savedStatements(trust), trust.meshId, peer.node.node),
          restorer: { userName: "ada", password, isNewPassword },
        },
      );
      const { rejected, view } = verifySaved(envelopes, meshId, next.node);
      expect(rejected).toEqual([]);
      expect(view.secondFactorRequiredOf).toBe("everybody");
      expect(view.secondFactors.has(adaId)).toBe(!isNewPassword);
      expect(view.secondFactors.get(bobId)).toEqual(trust.view.secondFactors.get(bobId));
      expect(view.codeUses.get(bobId)?.[0]?.recoveryCodes).toHaveLength(1);
    },
  );
});

describe("requiring a second factor", () => {
  it("limits the sessions of users without one to emergency stops, until they set one up", async () => {
    const mesh = await SecondFactorMesh.start();
    const earlier = { session: (await mesh.logIn(1, undefined, "bob")).secret };
    await mesh.run(
      mesh.at(0).factors.require({ requiredOf: "everybody", password }, (await mesh.enrol()).by),
    );
    await mesh.settle();
    const restricted = await principalAt(mesh, 1, earlier);
    expect(restricted?.mustSetUpSecondFactor).toBe(true);
    expect(restricted?.rules).toEqual([{ verbs: ["create"], resources: ["gpio-stops"] }]);

    const { session } = await mesh.enrol("bob");
    const principal = await principalAt(mesh, 0, { session: session.secret });
    expect(principal?.mustSetUpSecondFactor).toBeUndefined();
    expect(rulesAllow(principal?.rules ?? [], { verb: "update", resource: "gpio" })).toBe(true);
  });

  it("of admins leaves other users alone", async () => {
    const mesh = await SecondFactorMesh.start();
    const { by, code } = await mesh.enrol();
    const { factors } = mesh.at(0);
    await mesh.run(factors.require({ requiredOf: "admins", password }, by));
    await mesh.run(factors.disable({ code: code(), password }, by));
    expect((await mesh.logIn(0)).principal).toMatchObject({ mustSetUpSecondFactor: true, canUnseal: false });
    expect((await mesh.logIn(0, undefined, "bob")).principal.mustSetUpSecondFactor).toBeUndefined();
  });

  it("is refused until the admin has one", async () => {
    const mesh = await SecondFactorMesh.start();
    const by = acting((await mesh.logIn(0)).principal);
    await expect(
      mesh.run(mesh.at(0).factors.require({ requiredOf: "admins", password }, by)),
    ).rejects.toThrow("your own");
  });
});
