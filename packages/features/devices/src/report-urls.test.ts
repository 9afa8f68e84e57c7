import { hash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { createReportUrl, getDevice, renameDevice, revokeReportUrl } from "./contract/index.ts";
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
