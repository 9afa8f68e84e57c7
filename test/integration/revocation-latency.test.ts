// The limit includes hashing the admin's password and syncing to disk, so this file runs alone.
import type { ApiTokenView, EventPage } from "@pi-controller/schema";
import { afterEach, describe, expect, it } from "vitest";
import { bearerOf, logIn, makeApiToken, nodeOf, revoke, statusWith } from "../support/acts.ts";
import { allSee, Cleanup } from "../support/peer-process.ts";
import {
  CUT_WITHIN_MS,
  cutEverywhere,
  epochsOf,
  expectWiped,
  threePeers,
  trustOf,
} from "../support/revocations.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

describe("a revoked peer", () => {
  it("is cut everywhere within five seconds, with its sessions and tokens, and without a hand on the others", async () => {
    const [first, second, victim] = await threePeers(cleanup, "revocation");
    const peers = [first, second];
    const node = await nodeOf(victim);
    const { cookie } = await logIn(victim, first.access);
    const { cookie: elsewhere } = await logIn(second, first.access);
    const token = await makeApiToken(victim, first.access, { cookie });
    const jwt = (await victim.request("/api/v1/session/jwt", { method: "POST", headers: { cookie } }))
      .body as {
      token: string;
    };
    const own = bearerOf(token);
    // Not asked with the token itself: a node that does not know it yet would take this address for one that guesses.
    await waitFor(
      "the token is known on the others",
      async () => {
        const { items } = (await second.request("/api/v1/api-tokens?all=true")).body as {
          items: ApiTokenView[];
        };
        return items.some((item) => item.node === node);
      },
      { withinMs: 5_000 },
    );
    for (const bearer of [own, bearerOf(jwt.token)]) expect(await statusWith(second, bearer)).toBe(200);
    expect(await statusWith(victim, { cookie })).toBe(200);
    const before = epochsOf(trustOf(cleanup, first));

    const sinceMs = performance.now();
    await revoke(second, node);
    const tookMs = await cutEverywhere(peers, node, sinceMs);
    expect(tookMs).toBeLessThan(CUT_WITHIN_MS);
    for (const peer of peers) {
      expect(await statusWith(peer, own)).toBe(401);
      expect(await statusWith(peer, bearerOf(jwt.token))).toBe(401);
      // Who was logged in elsewhere notices nothing.
      expect(await statusWith(peer, bearerOf(first.access.apiToken))).toBe(200);
    }
    expect(await statusWith(second, { cookie: elsewhere })).toBe(200);
    const listed = (await first.request("/api/v1/api-tokens?all=true")).body as { items: ApiTokenView[] };
    expect(listed.items.filter((item) => item.node === node && item.state === "valid")).toEqual([]);
    // It was told, and has nothing left: it waits to be enrolled, as a node that nobody knows.
    await waitFor("it belongs to nobody", async () => (await victim.session()).state === "unclaimed", {
      withinMs: 15_000,
    });
    expect(await statusWith(victim, { cookie })).toBe(403);
    expectWiped(victim.dataDirectory, node);

    // A new secret, which all others have by themselves; they do not lose sight of each other.
    const epoch = Math.max(...Object.values(before)) + 1;
    await waitFor(
      "both have the next mesh secret",
      async () =>
        peers.every((peer) => Object.values(epochsOf(trustOf(cleanup, peer))).every((is) => is === epoch)),
      { withinMs: 10_000, everyMs: 250 },
    );
    expect(Object.keys(epochsOf(trustOf(cleanup, first))).sort()).toEqual(
      [await nodeOf(first), await nodeOf(second)].sort(),
    );
    await allSee(peers, ["pi-a", "pi-b"], "alive", 5_000);
    const { items } = (await first.request("/api/v1/events?type=cluster.node.failed")).body as EventPage;
    expect(items.map(({ node: about }) => about)).not.toContain(await nodeOf(second));
  });
});
