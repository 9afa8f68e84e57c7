import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import { ForgedEdits } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { createReportUrl, getDevice, getReportUrl, revokeReportUrl } from "./contract/index.ts";
import { reportRevocations } from "./report-revocations.ts";
import { keysCollection } from "./report-urls.ts";
import { DeviceMesh } from "./testing/device-mesh.ts";

describeKind(
  reportRevocations,
  async () => {
    const { mesh } = await DeviceMesh.start({}, { nodes: 2 });
    const upTo = (upToMs: number) => ({ device: "0".repeat(26), name: "pond", upToMs });
    return { mesh, specs: [upTo(1), upTo(2), upTo(3)] };
  },
  { hasOwnUndo: true },
);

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

  it("follows a sensor off a dead node", async () => {
    const { home, read, report } = await start();
    home.mesh.crash("b");
    await home.update("pond", { node: home.id("c") });
    await report("c", 2);
    expect(await read()).toBe(2);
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
    home.mesh.users.removeAsStolen("kim");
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
      await new ForgedEdits(home.mesh.node("b"), reportRevocations.kind).deleteAll();
      home.mesh.mergeDocuments();
      await home.update(name, { node: home.id("c") });
      await expect(report("c", 1)).rejects.toMatchObject(refused);
    },
  );

  it("cannot be undone by a user who may update only another device", async () => {
    const { home, report } = await start();
    home.mesh.users.setRights("kim", (access) => access.name === "lamp");
    home.mesh.crash("b");
    await home.mesh.call(revokeReportUrl, { name, allowPending: true });
    const edits = new ForgedEdits(home.mesh.node("a"), reportRevocations.kind);
    const genuine = edits.all()[0] ?? expect.unreachable();
    const content = { ...genuine.content, name: "lamp", upToMs: 0 };
    const version = genuine.version + 1;
    for (const each of [genuine.name, reportRevocations.nameOf(content)]) {
      await home.mesh.run(edits.put(edits.altered(genuine, { content, name: each, version }, "kim")));
      await home.run(1_000);
    }
    await home.mesh.start("b");
    await home.run(1_000);
    await expect(report("b", 1)).rejects.toMatchObject(refused);
  });

  it("still counts if release 0.4.0 has saved it", async () => {
    const { home, report } = await start();
    const { createdAt, device } =
      home.mesh.node("b").documents.own.collection(keysCollection).all()[0] ?? expect.unreachable();
    const fields = { device, name, savedAt: createdAt, version: Date.parse(createdAt) };
    const digest = hash("sha256", canonicalJson({ kind: "report URL revocation", ...fields }));
    const signature = await home.mesh.caller().signIntent(digest, 1_000);
    const records = { name: "report-url-revocations", schema: z.looseObject({}) };
    await home.mesh.run(
      home.mesh
        .node("a")
        .documents.mesh.collection(records)
        .put(device, { ...fields, signature }),
    );
    await home.run(1_000);
    await expect(report("b", 1)).rejects.toMatchObject(refused);
  });

  it("does not affect a later URL, even if the clock was set back", async () => {
    const { home } = await start();
    await home.mesh.call(revokeReportUrl, { name });
    await home.mesh.clock.advance(1_000);
    home.mesh.setTime(home.mesh.clock.now() - 60_000);
    await home.mesh.call(createReportUrl, { name });
    expect(await home.mesh.call(getReportUrl, { name })).toMatchObject({ exists: true });
  });
});

describe("a recovery", () => {
  const refused = { code: "UNAUTHENTICATED" };
  const partsOf = (home: DeviceMesh) =>
    (home.feature().backupParts ?? []).slice(0, 2) as Required<BackupPart>[];
  const save = (home: DeviceMesh) =>
    home.mesh.run(Promise.all(partsOf(home).map(async (part) => part.save())));

  /** Restores the devices and their URLs onto one node. @returns the remarks */
  async function recover(
    home: DeviceMesh,
    saved: unknown[],
    to: string,
    options: Partial<PartRestoreRequest> = {},
  ) {
    const request = {
      calls: home.mesh.peer("a").dispatcher,
      context: home.mesh.caller(),
      origin: { meshId: "mesh", node: home.id() },
      successorOf: () => home.id(to),
      ...options,
    };
    const remarks: string[] = [];
    for (const [index, part] of partsOf(home).entries()) {
      const { differences } = await part.compare(saved[index], request);
      for (const difference of differences)
        if ("apply" in difference) await home.mesh.run(difference.apply());
      remarks.push(...part.remarks(saved[index], request));
    }
    return remarks;
  }

  async function replaceB(
    home: DeviceMesh,
    stolen: boolean,
    options: Partial<PartRestoreRequest> = {},
  ): Promise<string[]> {
    const old = { id: home.id("b"), name: "b" };
    await home.run(1_000);
    home.mesh.crash("b");
    const earlier = await home.mesh.run(Promise.all(partsOf(home).map(async (part) => part.ofNode(old))));
    await home.mesh.remove("b");
    const saved = partsOf(home).map(async (part, index) => part.ofNode(old, earlier[index]));
    return recover(home, await home.mesh.run(Promise.all(saved)), "c", {
      occasion: "replacement",
      stolen,
      ...options,
    });
  }

  it("keeps a report URL through a restore", async () => {
    const old = await DeviceMesh.start({ pond: { kind: "sensor", source: "api" } });
    const { url } = await old.mesh.call(createReportUrl, { name: "pond" });
    const home = await DeviceMesh.start();
    await recover(home, await save(old), "a", { occasion: "restore" });
    await home.crash();
    await home.mesh.run(
      home.feature().acceptKeyedReport(url.split("/").at(-1) ?? "", async () => ({ value: 3 })),
    );
    expect(home.state("pond").values).toEqual({ value: 3 });
  });

  it("keeps a report URL that is older than a theft of the replacing user's access", async () => {
    const { home, read, report } = await start();
    await home.run(1_000);
    home.stolenUntilMs.set(home.mesh.caller({ user: "kim" }).requester.userId ?? "", home.mesh.clock.now());
    await replaceB(home, false, { context: home.mesh.caller({ user: "kim" }) });
    await report("c", 2);
    expect(await read()).toBe(2);
  });

  it("does not take a thief's report URL from an earlier backup into a replacement", async () => {
    const { home } = await start();
    await home.run(1_000);
    const [, earlier] = await save(home);
    home.stolenUntilMs.set(home.mesh.caller().requester.userId ?? "", home.mesh.clock.now());
    expect(earlier).toHaveLength(1);
    expect(await partsOf(home)[1]?.ofNode({ id: home.id("b"), name: "b" }, earlier)).toEqual([]);
  });

  it("keeps a report URL through the replacement of its node", async () => {
    const { home, read, report } = await start();
    await replaceB(home, false);
    await report("c", 2);
    expect(await read()).toBe(2);
  });

  it("ends the report URL of a stolen node, and says so", async () => {
    const { home, report } = await start();
    expect(await replaceB(home, true)).toEqual([expect.stringContaining("create new ones: pond")]);
    await expect(report("c", 2)).rejects.toMatchObject(refused);
  });

  it("ends the report URL of a stolen node whose successor has had the sensor before", async () => {
    const { home, report } = await start();
    await home.update("pond", { node: home.id("c") });
    await home.update("pond", { node: home.id("b") });
    await replaceB(home, true);
    await expect(report("c", 2)).rejects.toMatchObject(refused);
  });

  it.each(["revoked", "replaced"])(
    "does not bring back a report URL that was %s after the backup",
    async (how) => {
      const { home, report } = await start();
      await home.run(1_000);
      const saved = await save(home);
      await (how === "revoked"
        ? home.mesh.call(revokeReportUrl, { name: "pond" })
        : home.mesh.call(createReportUrl, { name: "pond" }));
      await recover(home, saved, "b");
      await expect(report("b", 2)).rejects.toMatchObject(refused);
    },
  );
});

describe("the report URL of a user who is removed", () => {
  async function startWithKim() {
    const home = await DeviceMesh.start({}, { nodes: 2 });
    await home.add("pond", { kind: "sensor", source: "api" }, "b");
    const { url } = await home.mesh.call(createReportUrl, { name: "pond" }, { user: "kim" });
    await home.run(1_000);
    const kim = home.mesh.caller({ user: "kim" }).requester.userId ?? "";
    const report = () =>
      home.mesh.run(
        home.feature("b").acceptKeyedReport(url.split("/").at(-1) ?? "", async () => ({ value: 1 })),
      );
    return { home, kim, report };
  }

  it("stops, and is left out of backups", async () => {
    const { home, kim, report } = await startWithKim();
    home.stolenUntilMs.set(kim, Infinity);
    await expect(report()).rejects.toThrow("it ended with its creator's access");
    expect(await home.feature().backupParts?.[1]?.save()).toBeUndefined();
  });
});
