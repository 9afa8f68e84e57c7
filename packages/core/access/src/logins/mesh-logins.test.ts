import { MeshError, type SessionView } from "@pi-controller/schema";
import { MAX_ENDED_SESSIONS, newUser } from "@pi-controller/trust";
import { TEST_PASSWORD as password, testMesh } from "@pi-controller/trust/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { authorize } from "../authorize.ts";
import { isLoggedOut } from "../sessions/session.ts";
import { acting, origin } from "../testing/logins.ts";
import { DIGEST, type TestMember, testMembers } from "../testing/members.ts";
import { MeshLogins } from "./mesh-logins.ts";
import type { MeshCaller } from "./mesh-sessions.ts";

const UNKNOWN_ID = "0123456789abcdef";

/** Ada, an admin, has a laptop on the node `there` and a phone on `here`. Mona has no rights. */
async function start() {
  const mesh = await testMesh();
  onTestFinished(() => mesh.dispose());
  const { authority, clock, hasher, trust } = mesh;
  const members = await testMembers(trust, clock, authority);
  const { here, there } = members;
  const mona = { name: "mona", roles: [], oidcSubject: null, password, createdMs: trust.now() };
  await trust.publish((await newUser({ signer: trust, hasher }, mona, authority)).envelopes);
  const home: { failure?: MeshError["code"]; published: readonly SessionView[] } = { published: [] };
  const isHome = (node: string): boolean => {
    if (node === here.nodeKey.node && home.failure !== undefined)
      throw new MeshError(home.failure, "No answer");
    return node === here.nodeKey.node;
  };
  const logins = new MeshLogins({
    ...there,
    clock,
    node: there.nodeKey.node,
    nameOf: () => "attic",
    isDown: () => false,
    publishedBy: () => home.published.map((session) => ({ ...session, logoutVersion: 0 })),
    deliver: async (node) => isHome(node),
    validSignatures: async () => there.signatures,
    onUserChanged: () => {},
  });
  async function logIn(member: TestMember, userName = "ada") {
    const { principal, secret } = await member.sessions.login({ userName, password }, origin());
    const caller: MeshCaller = {
      ...acting(principal),
      may: (access) => authorize(principal, access) === undefined,
      sessionsOn: async (node, { all }) => (isHome(node) ? here.sessions.list({ principal }, all) : []),
    };
    const works = () => member.authenticator.stillValid(principal);
    return {
      ...caller,
      id: principal.credentialId,
      userId: principal.userId,
      cookie: { session: secret },
      works,
    };
  }
  const [phone, laptop] = [await logIn(here), await logIn(there)];
  const newToken = async (name: string, expiresInDays = 9) =>
    (await here.apiTokens.create({ name, expiresInDays, password }, phone)).token;
  const use = (bearer: string) => there.authenticator.authenticate({ bearer }, origin());
  return { ...members, clock, trust, home, logins, logIn, phone, laptop, newToken, use };
}

describe("the list of logins", () => {
  it("lists the user's sessions and tokens from all nodes", async () => {
    const { here, laptop, logIn, logins, newToken, phone } = await start();
    await logIn(here, "mona");
    await newToken("deploy");
    expect((await logins.list(laptop, false)).items).toMatchObject([
      { id: laptop.id, current: true },
      { id: phone.id, current: false },
      { kind: "api-token", name: "deploy" },
    ]);
  });

  it("hides other users' tokens without the right to list them", async () => {
    const { logIn, logins, newToken, there } = await start();
    await newToken("deploy");
    const { items } = await logins.list(await logIn(there, "mona"), true);
    expect(items.map(({ kind }) => kind)).not.toContain("api-token");
  });

  it("shows a published session of a node that is off, until it is ended", async () => {
    const { here, home, laptop, logins, phone } = await start();
    home.failure = "UNAVAILABLE";
    home.published = here.sessions.list(phone, false);
    expect(await logins.list(laptop, false)).toMatchObject({
      items: [{ id: laptop.id }, { id: phone.id }],
      unanswered: [{ name: "attic", reason: "unreachable" }],
    });
    await logins.sessions.end(phone.id, laptop);
    expect((await logins.list(laptop, false)).items).toHaveLength(1);
  });
});

describe("ending a session from another node", () => {
  it("also ends the tokens that it has issued", async () => {
    const { here, laptop, logins, phone, use } = await start();
    const { token } = await here.sessions.jwt(phone, phone.cookie);
    await use(token);
    await logins.sessions.end(phone.id, laptop);
    expect([phone.works(), laptop.works()]).toEqual([false, true]);
    await expect(use(token)).rejects.toThrow("not valid");
  });

  it("stays in effect after that node is revoked", async () => {
    const scene = await start();
    const { here, laptop, logins, phone, there } = scene;
    const { token: bearer } = await here.sessions.jwt(phone, phone.cookie);
    await logins.sessions.end(phone.id, laptop);
    await scene.revoke(there);
    await expect(here.authenticator.authenticate({ bearer }, origin())).rejects.toThrow("not valid");
  });

  it("spares another user's session without the right, whether or not its node answers", async () => {
    const { home, logIn, logins, phone, there } = await start();
    const mona = await logIn(there, "mona");
    await expect(logins.sessions.end(phone.id, mona)).rejects.toMatchObject({ code: "NOT_FOUND" });
    home.failure = "UNAVAILABLE";
    await logins.sessions.end(phone.id, mona);
    expect(phone.works()).toBe(true);
  });

  it("needs the right to delete sessions if a token asks", async () => {
    const { laptop, logins, phone } = await start();
    const token: MeshCaller = {
      ...laptop,
      principal: { ...laptop.principal, via: "api-token" },
      may: () => false,
    };
    await expect(logins.sessions.end(phone.id, token)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  it("gives NOT_FOUND the second time, even while a node is off", async () => {
    const { home, laptop, logins, phone } = await start();
    home.failure = "UNAVAILABLE";
    await logins.sessions.end(phone.id, laptop);
    await expect(logins.sessions.end(phone.id, laptop)).rejects.toMatchObject({ code: "NOT_FOUND" });
  });

  it("gives NOT_FOUND with the name of a node that refuses the login", async () => {
    const { home, laptop, logins, phone } = await start();
    home.failure = "PERMISSION_DENIED";
    await expect(logins.sessions.end(phone.id, laptop)).rejects.toMatchObject({
      code: "NOT_FOUND",
      message: expect.stringContaining("attic does not accept this login"),
    });
  });

  it("succeeds on a full card only if the session's node confirms it", async () => {
    const { home, laptop, logins, phone, trust } = await start();
    vi.spyOn(trust, "publish").mockRejectedValue(new MeshError("RESOURCE_EXHAUSTED", "The disk is full"));
    await logins.sessions.end(phone.id, laptop);
    home.failure = "UNAVAILABLE";
    await expect(logins.sessions.end(UNKNOWN_ID, laptop)).rejects.toThrow("full");
  });

  it("is not forgotten when another user fills the list", async () => {
    const {
      laptop,
      logins,
      phone,
      there: { nodeKey },
      trust,
    } = await start();
    const first = { id: "first", by: null, onlyOwn: false };
    const flood = Array.from({ length: MAX_ENDED_SESSIONS - 1 }, () => ({ ...first, by: laptop.userId }));
    await trust.publish([
      trust.sign({ kind: "ended-sessions", node: nodeKey.node, sessions: [first, ...flood] }, [nodeKey]),
    ]);
    await logins.sessions.end(phone.id, laptop);
    expect(trust.view.endedSessions.get(nodeKey.node)?.sessions[0]).toEqual(first);
  });
});

describe("logging out everywhere", () => {
  it("ends earlier sessions and their tokens, but not a login in the same instant afterwards", async () => {
    const { forward, here, laptop, logIn, logins, phone, use } = await start();
    const { token } = await here.sessions.jwt(phone, phone.cookie);
    await logins.logOut(laptop.userId, { password }, laptop);
    expect([phone.works(), laptop.works()]).toEqual([false, false]);
    await expect(use(token)).rejects.toThrow("not valid");
    expect(await forward((await logIn(here)).cookie)).toMatchObject({ userName: "ada" });
  });

  it("ends a session that began after a logout which this node has missed", async () => {
    const [informed, cutOff] = [await start(), await start()];
    await informed.logins.logOut(informed.laptop.userId, { password }, informed.laptop);
    const { id } = await informed.logIn(informed.here);
    const logoutVersion = informed.here.store.get(id)?.logoutVersion;
    const { clock, laptop, logins, trust } = cutOff;
    await clock.advance(120_000);
    await logins.logOut(laptop.userId, { password }, laptop);
    expect(isLoggedOut({ id, logoutVersion, userId: laptop.userId ?? "" }, trust.view)).toBe(true);
  });

  it("can keep the current session of a user who is no admin", async () => {
    const { here, logIn, logins, there } = await start();
    const [lost, own] = [await logIn(here, "mona"), await logIn(there, "mona")];
    await logins.logOut(own.userId, { password, keepCurrent: true }, own);
    expect([lost.works(), own.works()]).toEqual([false, true]);
  });

  it("keeps what the sessions have signed", async () => {
    const { laptop, logins, phone, sign, there } = await start();
    const signature = await sign(phone.cookie);
    await logins.logOut(laptop.userId, { password, revokeTokens: true }, laptop);
    expect(await there.intents.verify(signature, DIGEST)).toMatchObject({ userName: "ada" });
  });

  it("revokes tokens only on request, and counts the records that a theft puts up for review", async () => {
    const { laptop, logins, newToken, sign, there, use } = await start();
    const bearer = await newToken("deploy");
    there.signatures.push(await sign({ bearer }));
    expect(await logins.logOut(laptop.userId, { password }, laptop)).toMatchObject({ remaining: ["deploy"] });
    const result = await logins.logOut(
      laptop.userId,
      { password, revokeTokens: true },
      { ...laptop, stolen: true },
    );
    expect(result).toMatchObject({ revoked: ["deploy"], remaining: [], lapsedRecords: 1 });
    await expect(use(bearer)).rejects.toThrow("revoked");
  });

  it("leaves expired tokens alone", async () => {
    const { clock, laptop, logins, newToken } = await start();
    await newToken("old", 1);
    await clock.advance(2 * 86_400_000);
    expect((await logins.logOut(laptop.userId, { password, revokeTokens: true }, laptop)).revoked).toEqual(
      [],
    );
  });

  it("takes an admin for another user", async () => {
    const { laptop, logIn, logins, there } = await start();
    const mona = await logIn(there, "mona");
    await expect(logins.logOut(laptop.userId, { password }, mona)).rejects.toThrow("Only an admin");
    await logins.logOut(mona.userId, { password }, laptop);
    expect([mona.works(), laptop.works()]).toEqual([false, true]);
  });

  it.each([
    ["UNAVAILABLE", "unreachable"],
    ["PERMISSION_DENIED", "refused"],
  ] as const)("names a node that fails with %s as %s", async (failure, reason) => {
    const { home, laptop, logins } = await start();
    home.failure = failure;
    expect((await logins.logOut(laptop.userId, { password }, laptop)).unanswered).toMatchObject([{ reason }]);
  });
});
