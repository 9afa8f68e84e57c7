// Features: signatures, jobs
// Each way in which access can end, with default settings and as a theft. removed-authors.test.ts covers every kind of record.
import { TEST_CLIENT, testProvider } from "@pi-controller/access/oidc-testing";
import type { NewApiToken } from "@pi-controller/schema";
import { listSignatures } from "@pi-controller/signatures/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { addUser, bearerOf, json, logIn, nodeOf, type Person } from "../support/acts.ts";
import { type Login, logInWithCertificate, logInWithOidc } from "../support/logins.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { type Send, sendWith } from "../support/signed-kinds.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const EVERYTHING = [{ verbs: ["*"], resources: ["*"] }];

let home: PeerProcess;
let shed: PeerProcess;
let users = 0;

beforeAll(async () => {
  const provider = await testProvider();
  cleanup.add(() => provider.stop());
  const oidc = { PI_CONTROLLER_OIDC_ISSUER: provider.issuer, PI_CONTROLLER_OIDC_CLIENT_ID: TEST_CLIENT };
  [home, shed] = await startMesh(cleanup, 2, { env: [oidc] });
}, 3 * PATIENCE_MS);

const asAdmin: Send = (method, path, body) =>
  sendWith(home, bearerOf(home.access.apiToken))(method, path, { ...body, password: home.access.password });

/** Submits a job as the user, and returns a function that ends that access. */
type Story = (user: Person) => Promise<(theft: object) => Promise<unknown>>;

/** A job with a role depends on its user, their rights, their credential and its node. */
const jobOf = ({ userName }: Person) => ({
  name: userName,
  command: ["true"],
  schedule: { cron: "@yearly" },
  role: "monitor",
});

async function bySession(user: Person): Promise<void> {
  await sendWith(home, await logIn(home, user))("POST", "jobs", jobOf(user));
}

async function byToken(user: Person): Promise<NewApiToken> {
  const request = { name: "script", expiresInDays: 1, password: user.password };
  const token = (await sendWith(home, await logIn(home, user))("POST", "api-tokens", request)) as NewApiToken;
  await sendWith(home, bearerOf(token.token))("POST", "jobs", jobOf(user));
  return token;
}

async function by(login: Promise<Login>, user: Person): Promise<void> {
  const { ask } = await login;
  expect((await ask("/api/v2/jobs", json("POST", jobOf(user)))).status).toBeLessThan(300);
}

function endedBy(submit: (user: Person) => Promise<unknown>, method: string, path: string, body = {}): Story {
  return async (user) => {
    await submit(user);
    const resolved = path.replace("ID", user.id).replace("NAME", user.userName);
    return (theft) => asAdmin(method, resolved, { ...body, ...theft });
  };
}

async function listed(path: string): Promise<Record<string, string>[]> {
  return ((await home.request(`/api/v2/${path}`)).body as { items: Record<string, string>[] }).items;
}

const byOidc = (user: Person) => by(logInWithOidc(home, user.id), user);

const stories: Readonly<Record<string, Story>> = {
  "its user is removed": endedBy(bySession, "POST", "users/ID/remove"),
  "its user is disabled": endedBy(bySession, "PATCH", "users/ID", { disabled: true }),
  "its user is demoted": endedBy(bySession, "PATCH", "users/ID", { roles: ["monitor"] }),
  "its user loses all roles": endedBy(bySession, "PATCH", "users/ID", { roles: [] }),
  "its user's role loses rights": endedBy(bySession, "PATCH", "roles/NAME", { rules: [] }),
  "its token ends with a reset": endedBy(byToken, "PATCH", "users/ID", {
    newPassword: "another-long-password",
  }),
  "its token ends with a new link": endedBy(byToken, "POST", "users/ID/reinvite"),
  "its token ends with a logout": endedBy(byToken, "POST", "users/ID/log-out", { revokeTokens: true }),
  "its user is unlinked from OpenID": endedBy(byOidc, "PATCH", "users/ID", { oidcSubject: null }),
  async "its token is revoked"(user) {
    const { id } = await byToken(user);
    return (theft) => asAdmin("POST", `api-tokens/${id}/revoke`, theft);
  },
  async "its token revokes itself"(user) {
    const { id, token } = await byToken(user);
    const send = sendWith(home, bearerOf(token));
    return (theft) => send("POST", `api-tokens/${id}/revoke`, { ...theft, password: user.password });
  },
  async "its certificate is revoked"(user) {
    await by(logInWithCertificate(home, user.id), user);
    const certificate = (await listed("client-certificates?all=true")).find(
      (each) => each["userId"] === user.id,
    );
    return (theft) => asAdmin("POST", `client-certificates/${certificate?.["fingerprint"]}/revoke`, theft);
  },
  async "its OpenID provider is revoked"(user) {
    await byOidc(user);
    const provider = (await listed("oidc-providers")).find((each) => each["state"] === "trusted");
    return (theft) => asAdmin("POST", `oidc-providers/${provider?.["id"]}/revoke`, theft);
  },
};

/** Each user has a role of their own, of the same name. */
async function newUser(rules = EVERYTHING): Promise<Person> {
  const name = `person-${++users}`;
  await asAdmin("PUT", `roles/${name}`, { rules });
  return addUser(home, name, [name]);
}

async function recordOf({ userName }: Person, peer = home) {
  const { items } = await clientOf(peer).call(listSignatures, {});
  return items.find(({ description }) => description.includes(`job ${userName} `));
}

describe.each(Object.entries(stories))("when %s", (_what, story) => {
  it("a job stays in effect on all nodes", async () => {
    const user = await newUser();
    await (await story(user))({});
    for (const peer of [home, shed])
      await expect
        .poll(() => recordOf(user, peer))
        .toMatchObject({ signedBy: user.userName, problem: null, inEffect: true });
  });

  it("a job is up for review after a theft", async () => {
    const user = await newUser();
    await (await story(user))({ stolen: true });
    expect(await recordOf(user)).toMatchObject({ signedBy: user.userName, problem: expect.any(Object) });
  });
});

it("does not lend an admin's rights to a removed user's job", async () => {
  const user = await newUser([{ verbs: ["*"], resources: ["jobs", "job-execution"] }]);
  await sendWith(home, await logIn(home, user))("POST", "jobs", { ...jobOf(user), role: "admin" });
  await asAdmin("POST", `users/${user.id}/remove`, {});
  const send = sendWith(home, bearerOf(home.access.apiToken));
  await send("POST", `jobs/${user.userName}/pause`);
  await expect(send("POST", `jobs/${user.userName}/resume`)).rejects.toThrow("--take-over");
});

it("resumes another user's job without a takeover only if they hold its role", async () => {
  const [modest, greedy] = [
    await newUser(),
    await newUser([{ verbs: ["*"], resources: ["jobs", "job-execution"] }]),
  ];
  const send = sendWith(home, bearerOf(home.access.apiToken));
  for (const user of [modest, greedy]) {
    await bySession(user);
    await send("POST", `jobs/${user.userName}/pause`);
  }
  await send("POST", `jobs/${modest.userName}/resume`);
  await expect(send("POST", `jobs/${greedy.userName}/resume`)).rejects.toThrow("--take-over");
  await send("POST", `jobs/${greedy.userName}/resume`, { takeOver: true });
});

describe("a job that was submitted through a node", () => {
  let user: Person;
  let shedId: string;

  beforeAll(async () => {
    user = await newUser();
    shedId = await nodeOf(shed);
    const login = await waitFor("the user has arrived", () => logIn(shed, user).catch(() => undefined));
    await sendWith(shed, login)("POST", "jobs", jobOf(user));
    await waitFor("the job has arrived", async () => (await recordOf(user))?.inEffect);
  });

  it("stays in effect when the node leaves", async () => {
    await shed.send("POST", "/api/v2/mesh/leave", { password: home.access.password });
    await expect.poll(async () => (await home.nodes()).map(({ id }) => id)).not.toContain(shedId);
    expect(await recordOf(user)).toMatchObject({ signedBy: user.userName, problem: null, inEffect: true });
  });

  it("stays in effect when the node is revoked", async () => {
    await asAdmin("POST", `nodes/${shedId}/revoke`, {});
    expect(await recordOf(user)).toMatchObject({ problem: null, inEffect: true });
  });

  it("is suspended when the node turns out to be stolen", async () => {
    await asAdmin("POST", `nodes/${shedId}/revoke`, { stolen: true });
    expect(await recordOf(user)).toMatchObject({ problem: { code: "node-removed" }, inEffect: false });
  });
});
