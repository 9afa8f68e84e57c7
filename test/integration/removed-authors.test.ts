// Features: all
// One record of every signed kind passes from a user to a token, to a login on another node, and to the admin.
// Each test builds on the one before it.
import { listRoles, type Removal } from "@pi-controller/access/contract";
import { type NewApiToken } from "@pi-controller/schema";
import { listSignatures, planRemoval, type RemovalPlan } from "@pi-controller/signatures/contract";
import { afterAll, beforeAll, expect, it } from "vitest";
import { addUser, bearerOf, logIn, nodeOf } from "../support/acts.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { type Effect, type Scene, type SignedKind, sendWith, signedKinds } from "../support/signed-kinds.ts";
import { startScene } from "../support/signed-scene.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const inForce = Object.entries(signedKinds).filter(([, { whenLapsed }]) => whenLapsed !== "history");
const kinds = inForce.map(([kind]) => kind).sort();
const ends = (effect: Effect | "history") => effect !== "history" && !effect.onOldNode;

let scene: Scene;
/** The first admin's, made on `home`. */
let token: NewApiToken;

beforeAll(async () => {
  ({ scene } = await startScene(cleanup));
  for (const { make } of Object.values(signedKinds)) await make?.(scene);
}, 10 * PATIENCE_MS);

it("names a user's record of every kind, and keeps it in effect after a takeover", async () => {
  await expectInEffect("bob");
  const { author, home } = scene;
  const { password } = home.access;
  token = await newToken(home);
  // A tablet's record persists, but the tablet is logged out.
  await expectPlan(
    home,
    { kind: "user", id: author.id },
    ({ whenLapsed }, kind) => ends(whenLapsed) || kind === "tablet",
  );
  const send = sendWith(home, bearerOf(token.token));
  await send("POST", `users/${author.id}/remove`, { password });
  await expect(scene.send("GET", "users")).rejects.toThrow("401");
  await expectInEffect("admin");
});

it("names a token's record of every kind, and keeps it in effect after a takeover", async () => {
  const { home, office } = scene;
  const carol = await addUser(home, "carol", ["admin"]);
  const send = sendWith(
    office,
    await waitFor("carol can log in", () => logIn(office, carol).catch(() => undefined)),
  );
  const stops = ({ whenLapsed }: SignedKind, kind: string) =>
    (ends(whenLapsed) && kind !== "rule") || kind === "tablet";
  const plan = await expectPlan(office, { kind: "api-token", id: token.id }, stops);
  await send("POST", `api-tokens/${token.id}/revoke`, {
    password: carol.password,
    takeOver: true,
    planId: plan.id,
  });
  await expect(sendWith(office, bearerOf(token.token))("GET", "users")).rejects.toThrow("401");
  await expectInEffect("carol");
});

it("names a node's record of every kind, and keeps it and the node's tokens after a retirement", async () => {
  const { home, office } = scene;
  const id = await nodeOf(office);
  const kept = sendWith(home, bearerOf((await newToken(office)).token));
  await waitFor("the token has arrived", () => kept("GET", "users").catch(() => undefined));
  await addBell(id);
  await office.kill("SIGKILL");
  await expectPlan(home, { kind: "node", id }, () => false);
  const send = sendWith(home, await logIn(home, home.access));
  await send("POST", `nodes/${id}/revoke`, { password: home.access.password });
  expect((await home.nodes()).map(({ name }) => name)).not.toContain(office.name);
  await expectInEffect("admin", [home]);
  await expect(kept("GET", "users")).resolves.toBeDefined();
});

it("does not give a new device the rights to the retired node's device of that name", async () => {
  const { home, homeId } = scene;
  const send = sendWith(home, bearerOf(home.access.apiToken));
  const rules = [{ verbs: ["get"], resources: ["devices"], names: ["bell", "lamp"] }];
  await send("PUT", "roles/guest", { description: "", rules, password: home.access.password });
  await waitFor("the name is free", () => addBell(homeId).catch(() => undefined));
  const guest = async () =>
    (await clientOf(home).call(listRoles, {})).items.find(({ name }) => name === "guest");
  await expect.poll(guest).toMatchObject({ rules: [{ names: ["lamp"] }] });
});

it("ends a token at its logout, and keeps what it has signed", async () => {
  const { home } = scene;
  const send = sendWith(home, bearerOf((await newToken(home)).token));
  await send("PUT", "flags/holiday", { value: false });
  await send("POST", "api-tokens/log-out");
  await expect(send("GET", "users")).rejects.toThrow("The API token has expired");
  await expectInEffect("admin", [home]);
});

function addBell(node: string): Promise<unknown> {
  const { home } = scene;
  return sendWith(home, bearerOf(home.access.apiToken))("POST", "devices", {
    name: "bell",
    node,
    kind: "switch",
    gpio: 27,
  });
}

async function newToken(peer: PeerProcess): Promise<NewApiToken> {
  const request = { name: "script", expiresInDays: 30, password: peer.access.password };
  return (await sendWith(peer, bearerOf(peer.access.apiToken))("POST", "api-tokens", request)) as NewApiToken;
}

/** Checks that the plan offers every kind for a takeover, and says of each whether it would stop. */
async function expectPlan(
  peer: PeerProcess,
  removal: Removal,
  stops: (entry: SignedKind, kind: string) => boolean,
): Promise<RemovalPlan> {
  const plan = await clientOf(peer).call(planRemoval, removal);
  const lines = plan.items
    .filter(
      ({ description, kind, obstacle }) =>
        obstacle === null && (signedKinds[kind]?.about?.test(description) ?? true),
    )
    .map((item) => `${item.kind} ${item.stops ? "stops" : "stays"}`);
  const expected = inForce.map(([kind, entry]) => `${kind} ${stops(entry, kind) ? "stops" : "stays"}`);
  expect.soft([...new Set(lines)].sort()).toEqual(expected.sort());
  return plan;
}

/** Waits until nothing has lapsed, and the user has a record in effect of every kind. */
async function expectInEffect(user: string, peers = [scene.home, scene.office]): Promise<void> {
  for (const peer of peers) {
    const state = async () => {
      const { items } = await clientOf(peer).call(listSignatures, {});
      const own = items.filter(({ inEffect, signedBy }) => inEffect && signedBy === user);
      return {
        missing: kinds.filter((kind) => !own.some((record) => record.kind === kind)),
        lapsed: items.filter(({ problem }) => problem !== null),
      };
    };
    await expect.poll(state, { message: peer.name }).toEqual({ missing: [], lapsed: [] });
  }
}
