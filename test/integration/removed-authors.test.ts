// Features: all
// One record of every signed kind outlives its author. Each test builds on the one before it.
import { listRoles } from "@pi-controller/access/contract";
import type { NewApiToken } from "@pi-controller/schema";
import { listSignatures } from "@pi-controller/signatures/contract";
import { afterAll, beforeAll, expect, it } from "vitest";
import { bearerOf, logIn, nodeOf } from "../support/acts.ts";
import { joinNode } from "../support/join-node.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { type Scene, sendWith, signedKinds } from "../support/signed-kinds.ts";
import { startScene } from "../support/signed-scene.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const inForce = Object.entries(signedKinds).filter(([, { whenLapsed }]) => whenLapsed !== "history");
const kinds = inForce.map(([kind]) => kind).sort();

let scene: Scene;

beforeAll(async () => {
  ({ scene } = await startScene(cleanup));
  for (const { make } of Object.values(signedKinds)) await make?.(scene);
}, 10 * PATIENCE_MS);

it("keeps a removed user's record of every kind in effect, also on a node that joins later", async () => {
  const { author, home, office } = scene;
  await expectInEffect([home, office]);
  const send = sendWith(home, bearerOf(home.access.apiToken));
  await send("POST", `users/${author.id}/remove`, { password: home.access.password });
  await expect(scene.send("GET", "users")).rejects.toThrow("401");
  const attic = await joinNode(cleanup, home, "attic");
  await expectInEffect([home, office, attic]);
  await attic.kill("SIGKILL");
});

it("keeps the records, and the node's tokens, when a node is retired", async () => {
  const { home, office } = scene;
  const id = await nodeOf(office);
  const kept = sendWith(home, bearerOf((await newToken(office)).token));
  await waitFor("the token has arrived", () => kept("GET", "users").catch(() => undefined));
  await addBell(id);
  await office.kill("SIGKILL");
  const send = sendWith(home, await logIn(home, home.access));
  await send("POST", `nodes/${id}/revoke`, { password: home.access.password });
  expect((await home.nodes()).map(({ name }) => name)).not.toContain(office.name);
  await expectInEffect([home]);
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
  await send("PUT", "flags/party", { value: true });
  await send("POST", "api-tokens/log-out");
  await expect(send("GET", "users")).rejects.toThrow("The API token has expired");
  await expectInEffect([home]);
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

/** Waits until nothing is up for review, and the removed user has a record in effect of every kind. */
async function expectInEffect(peers: readonly PeerProcess[]): Promise<void> {
  for (const peer of peers) {
    const state = async () => {
      const { items } = await clientOf(peer).call(listSignatures, {});
      const own = items.filter(({ inEffect, signedBy }) => inEffect && signedBy === "bob");
      return {
        missing: kinds.filter((kind) => !own.some((record) => record.kind === kind)),
        lapsed: items.filter(({ problem }) => problem !== null),
      };
    };
    await expect.poll(state, { message: peer.name }).toEqual({ missing: [], lapsed: [] });
  }
}
