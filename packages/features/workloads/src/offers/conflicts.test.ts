import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { DAY_MS } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { deleteServiceOffer, type StoredOffer, serviceOffers, setServiceOffer } from "../contract/index.ts";
import { ensureReportKey } from "./report-key.ts";
import { DB, TwoClusters } from "./two-clusters.fixture.ts";

async function start() {
  const world = new TwoClusters();
  // An offer needs most servers of both clusters, on either side of a split.
  world.isEachNodeServer = true;
  for (const name of "abc") await world.join(name, { addresses: [] });
  const { mesh } = world;
  return {
    conflicts: async (at: string) => (await mesh.peer(at).features.offers.conflicts?.()) ?? [],
    mesh,
    world,
  };
}

describeKind<StoredOffer>(serviceOffers, async () => {
  const { mesh, world } = await start();
  const sideOf = async (id: "edge" | "home") => ({
    uid: `${id}-1`,
    reportKey: (await ensureReportKey(world[id].connect())).publicKey,
  });
  const sides = { source: await sideOf("home"), target: await sideOf("edge") };
  const named = (toName: string) => ({ ...DB, toNamespace: "default", toName, sides });
  return { mesh, specs: [named("one"), named("two"), named("three")] };
});

it.each([0, 365])(
  "a withdrawal wins over later edits on a node whose clock is %i days ahead",
  async (days) => {
    const { conflicts, mesh, world } = await start();
    await mesh.call(setServiceOffer, DB, { at: "a" });
    await mesh.clock.advance(1_000);
    mesh.partition(["b"]);
    await mesh.call(deleteServiceOffer, DB, { at: "a" });
    await mesh.clock.advance(60_000);
    mesh.node("b").clock.jumpTo(mesh.clock.now() + days * DAY_MS);
    for (const toName of ["one", "two"]) await mesh.call(setServiceOffer, { ...DB, toName }, { at: "b" });
    mesh.heal();
    await mesh.clock.advance(1_000);
    expect(await world.status("b")).toBeUndefined();
    expect(await mesh.run(conflicts("b"))).toMatchObject([{ lost: { content: { toName: "two" } } }]);
  },
);

it("a lost offer is not restored if another offer has taken its name", async () => {
  const { conflicts, mesh } = await start();
  mesh.partition(["b"]);
  for (const at of "ba") {
    await mesh.call(setServiceOffer, { ...DB, toName: `db-${at}` }, { at });
    await mesh.clock.advance(1_000);
  }
  await mesh.call(setServiceOffer, { ...DB, service: "cache", toName: "db-b" }, { at: "a" });
  mesh.heal();
  await mesh.clock.advance(1_000);
  const [conflict] = await mesh.run(conflicts("a"));
  await expect(
    mesh.run(Promise.resolve(conflict?.restore?.(mesh.caller(), undefined))),
  ).rejects.toMatchObject({
    code: "ALREADY_EXISTS",
  });
});
