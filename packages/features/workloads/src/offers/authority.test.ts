import { applyAll, restoreRequest } from "@pi-controller/feature/testing";
import { DryRunPassed } from "@pi-controller/procedures";
import { beforeEach, describe, expect, it } from "vitest";
import {
  deleteServiceOffer,
  listServiceOffers,
  MAX_OFFERS_PER_CLUSTER,
  setServiceOffer,
} from "../contract/index.ts";
import { OWN } from "./offer-store.ts";
import { reportsCollection } from "./reports.ts";
import { DB, TwoClusters } from "./two-clusters.fixture.ts";

let world: TwoClusters;
beforeEach(async () => {
  world = await TwoClusters.start();
});

const set = (changes: object = {}, user = "ada") =>
  world.mesh.call(setServiceOffer, { ...DB, ...changes }, { user });

describe("a request to offer a Service", () => {
  it("is all that makes a node contact its cluster", async () => {
    const before = [...world.home.writes, ...world.edge.writes];
    await world.mesh.call(listServiceOffers, {});
    await world.settle();
    expect([...world.home.writes, ...world.edge.writes]).toEqual(before);
    expect(world.home.openWatches + world.edge.openWatches).toBe(0);
  });

  it.each(["home", "edge"])("needs the right for %s too", async (cluster) => {
    world.mesh.users.setRights("bob", ({ name }) => name !== cluster);
    await expect(set({}, "bob")).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    await world.offer();
    await expect(world.mesh.call(deleteServiceOffer, DB, { user: "bob" })).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
    });
  });

  it.each([
    [{ to: "home" }, "INVALID_ARGUMENT", "another cluster"],
    [{ to: "attic" }, "NOT_FOUND", "attic"],
    [{ toName: "1db" }, "INVALID_ARGUMENT", "toName"],
    [{ namespace: "../secrets" }, "INVALID_ARGUMENT", "namespace"],
    [{ network: "fd00::/64" }, "INVALID_ARGUMENT", "IPv4 range"],
  ])("is refused with %j", async (changes, code, text) => {
    await expect(set(changes)).rejects.toMatchObject({ code, message: expect.stringContaining(text) });
    expect(await world.status()).toBeUndefined();
  });

  it("writes nothing in a dry run, which finds a taken name", async () => {
    const tryOut = (request: typeof DB) =>
      world.mesh.call(setServiceOffer, request, { context: { isDryRun: true } });
    const before = [...world.home.writes, ...world.edge.writes];
    await expect(tryOut(DB)).rejects.toThrow(DryRunPassed);
    expect([...world.home.writes, ...world.edge.writes]).toEqual(before);
    await set({ service: "cache", toName: "db" });
    await expect(tryOut(DB)).rejects.toMatchObject({ code: "ALREADY_EXISTS" });
  });

  it("is refused if another offer has the name", async () => {
    await set();
    await expect(set({ service: "cache", toName: "db" })).rejects.toMatchObject({ code: "ALREADY_EXISTS" });
  });

  it("is refused beyond the limit of offers", async () => {
    for (let count = 0; count < MAX_OFFERS_PER_CLUSTER; count++) await set({ service: `s${count}` });
    await expect(set()).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  });

  it("is restored from a backup", async () => {
    const { dispatcher, features } = world.mesh.peer("x");
    const [part] = features.offers.backupParts ?? [];
    // As 0.4.0 saved it, without the clusters' keys.
    const saved = part?.schema.parse([{ ...DB, toNamespace: "default", toName: "home-db" }]);
    const request = restoreRequest({ calls: dispatcher, context: world.mesh.caller() });
    await world.mesh.run(applyAll((await part?.compare?.(saved, request))?.differences ?? []));
    await world.settle();
    expect(await world.status()).toMatchObject({ toName: "home-db", state: "working" });
  });

  it("takes over the objects of the mesh that was restored, whatever their version", async () => {
    await world.offer();
    const { metadata, ...service } = world.mirror() ?? expect.unreachable();
    const annotations = {
      ...metadata.annotations,
      "pi-controller.io/offer-mesh": "former-mesh",
      "pi-controller.io/offer-version": String(2 ** 47),
    };
    world.home.put("services", `default/${metadata.name}`, {
      ...service,
      metadata: { ...metadata, annotations },
    });
    await world.settle();
    expect((await world.status())?.state).toBe("working");
  });

  it("can create the offer anew once its cluster has been created again", async () => {
    await set();
    world.uids.set("edge", "edge-2");
    expect(await world.status()).toBeUndefined();
    await world.mesh.call(setServiceOffer, DB, { context: { ifMatch: ["none"] } });
    expect(await world.status()).toMatchObject(DB);
  });

  it("stays in effect when its author is removed, and can be withdrawn on a node that joins later", async () => {
    await set({}, "bob");
    world.mesh.users.removeAsStolen("bob");
    await world.join("new", { addresses: [] });
    await world.settle();
    expect((await world.status())?.state).toBe("working");
    await world.mesh.call(deleteServiceOffer, DB, { at: "new" });
    await world.settle();
    expect(world.mirror()).toBeUndefined();
  });

  it("has to be repeated when a cluster's key is replaced", async () => {
    await world.offer();
    world.home.remove("secrets", "kube-system/pi-controller-service-offers");
    await world.mesh.clock.advance(70_000);
    expect((await world.status())?.message).toBe("Cluster home has a new key: set the offer again");
    await world.offer();
    expect((await world.status())?.state).toBe("working");
  });
});

describe("a member that is in neither cluster", () => {
  const reportsOf = (node: string) => world.mesh.node(node).documents.own.collection(reportsCollection);

  it("cannot redirect the traffic or open the firewall with a forged report", async () => {
    await world.offer();
    const state = () => [world.targets(), world.mesh.peer("h2").features.offers.offeredPorts()];
    const before = state();
    for (const leader of ["h1", world.leaderOfEdge()]) {
      const genuine = reportsOf(leader).get(OWN);
      const report = JSON.parse(genuine?.text.replace(/192\.168\.1\.\d+/g, "192.168.1.66") ?? "") as object;
      const text = JSON.stringify({
        ...report,
        author: world.mesh.node("x").id,
        sequence: Number.MAX_SAFE_INTEGER,
      });
      await reportsOf("x").put(OWN, { text, signature: genuine?.signature ?? "", isLeading: true });
      await world.settle();
      expect(state()).toEqual(before);
    }
  });

  it("cannot get its own key into an offer by posing as a server", async () => {
    world.impostors.add("x");
    await expect(set()).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: expect.stringContaining("x, h1"),
    });
    world.mesh.crash("h1");
    await expect(set()).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message: expect.stringContaining("1 of 2"),
    });
  });
});
