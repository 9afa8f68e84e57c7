import { hash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { createReportUrl, getDevice, getReportUrl, renameDevice, revokeReportUrl } from "./contract/index.ts";
import { revocationsCollection } from "./records.ts";
import { keysCollection } from "./report-urls.ts";
import { DeviceMesh } from "./testing/device-mesh.ts";

async function start() {
  const home = await DeviceMesh.start({}, { nodes: 3 });
  await home.add("pond", { kind: "sensor", source: "api" }, "b");
  const { url } = await home.mesh.call(createReportUrl, { name: "pond" });
  const report = (at: string, value: number) =>
    home.mesh.run(home.feature(at).acceptKeyedReport(url.split("/").at(-1) ?? "", async () => ({ value })));
  const read = async (name = "pond") => (await home.mesh.call(getDevice, { name })).state.values["value"];
  return { home, read, report };
}

describe("a report URL", () => {
  it("works on both the old and the new node of a moved sensor", async () => {
    const { home, read, report } = await start();
    await home.update("pond", { node: home.id("c") });
    await report("b", 1);
    expect(await read()).toBe(1);
    await report("c", 2);
    expect(await read()).toBe(2);
  });

  it("follows a sensor off a dead node, and through a rename", async () => {
    const { home, read, report } = await start();
    home.mesh.crash("b");
    await home.update("pond", { node: home.id("c") });
    await home.mesh.call(renameDevice, { name: "pond", newName: "lake" });
    await report("c", 2);
    expect(await read("lake")).toBe(2);
  });

  it("is not taken over from a copy that another member has altered", async () => {
    const { home } = await start();
    home.mesh.crash("b");
    const copies = home.mesh.node("b").documents.own.collection(keysCollection);
    expect(copies.all()).toHaveLength(1);
    for (const copy of copies.all())
      await copies.put(copy.device, { ...copy, sha256: hash("sha256", "other") });
    home.mesh.mergeDocuments();
    await home.update("pond", { node: home.id("c") });
    const report = home.feature("c").acceptKeyedReport("other", async () => ({ value: 1 }));
    await expect(home.mesh.run(report)).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  });

  it("stays revoked on a former node, even if the sensor moves back", async () => {
    const { home, report } = await start();
    await home.update("pond", { node: home.id("c") });
    await home.mesh.call(revokeReportUrl, { name: "pond" });
    await expect(report("b", 1)).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
    await home.update("pond", { node: home.id("b") });
    await expect(report("b", 1)).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  });
});

describe("revoking a report URL", () => {
  const name = "pond";
  const refused = { code: "UNAUTHENTICATED" };

  it("needs allowPending while the sensor's node is off", async () => {
    const { home } = await start();
    home.mesh.crash("b");
    await expect(home.mesh.call(revokeReportUrl, { name })).rejects.toMatchObject({
      code: "UNAVAILABLE",
      details: { fields: [{ field: "allowPending" }] },
    });
  });

  it("is pending until the node returns", async () => {
    const { home, report } = await start();
    home.mesh.crash("b");
    await home.mesh.call(revokeReportUrl, { name, allowPending: true });
    expect(await home.mesh.call(getReportUrl, { name })).toMatchObject({
      pendingRevocation: { nodeName: "b" },
    });
    await home.mesh.start("b");
    await home.mesh.clock.advance(1_000);
    await expect(report("b", 1)).rejects.toMatchObject(refused);
    expect(home.mesh.node("b").documents.own.collection(keysCollection).all()).toEqual([]);
  });

  it("is listed for renewal if its signer is removed while it is pending", async () => {
    const { home } = await start();
    home.mesh.crash("b");
    await home.mesh.call(revokeReportUrl, { name, allowPending: true }, { user: "kim" });
    home.mesh.removeUser("kim");
    const source = home.feature("a").signedRecords?.find(({ kind }) => kind === "report-url-revocation");
    expect(await source?.list()).toMatchObject([{ problem: "user-removed", isObsolete: false }]);
  });

  it.each(["revoked", "replaced"])(
    "keeps a moved sensor from taking over an old copy of a %s key",
    async (how) => {
      const { home, report } = await start();
      const copies = home.mesh.node("b").documents.own.collection(keysCollection);
      const old = copies.all()[0] ?? expect.unreachable();
      await (how === "revoked"
        ? home.mesh.call(revokeReportUrl, { name })
        : home.mesh.call(createReportUrl, { name }));
      await home.mesh.clock.advance(1_000);
      home.mesh.crash("b");
      await copies.put(old.device, old);
      await home.mesh.node("b").documents.mesh.collection(revocationsCollection).delete(old.device);
      home.mesh.mergeDocuments();
      await home.update(name, { node: home.id("c") });
      await expect(report("c", 1)).rejects.toMatchObject(refused);
    },
  );

  it("does not affect a later URL, even if the clock was set back", async () => {
    const { home } = await start();
    await home.mesh.call(revokeReportUrl, { name });
    await home.mesh.clock.advance(1_000);
    home.mesh.setTime(home.mesh.clock.now() - 60_000);
    await home.mesh.call(createReportUrl, { name });
    expect(await home.mesh.call(getReportUrl, { name })).toMatchObject({ exists: true });
  });
});
