import { withResources } from "@pi-controller/feature/resources";
import { afterLoading } from "@pi-controller/feature/state";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeFormer, describeKind } from "@pi-controller/feature/testing/kind-contract";
import { fileProcedures } from "@pi-controller/procedures/resource-file";
import { describe, expect, it } from "vitest";
import { type BackupSchedule, backupSchedule, scheduleBackups } from "./contract/index.ts";
import { manifest } from "./manifest.ts";
import { MESH, scheduleCollection } from "./records.ts";
import { firstSchedule, Schedule } from "./schedule.ts";

const DAILY = { everyHours: 24, keep: 14 };
const HOURLY = { everyHours: 1, keep: 48 };
const NEVER = { everyHours: null, keep: 2 };

const sign = (digest: string) => `ada/${digest}`;

async function start() {
  let synced = new Promise<void>(() => {});
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const schedule = new Schedule({ ...context, meshSync: { wasLost: true, synced } });
      return {
        backups: withResources([schedule.store], {
          schedule,
          services: [afterLoading([schedule.file], schedule)],
        }),
      };
    },
  });
  await mesh.add("a", "b");
  const scheduleAt = (at: string) => mesh.peer(at).features.backups.schedule;
  const settle = () => mesh.clock.advance(1_000);
  return {
    mesh,
    scheduleAt,
    set: async (at: string, wanted: BackupSchedule, user = "ada") => {
      await mesh.call(scheduleBackups, wanted, { at, user });
      await settle();
    },
    restore: async (saved: BackupSchedule) => {
      const founder = { node: mesh.node("a").id, nowMs: mesh.clock.now(), userName: "ada", sign };
      await mesh.run(scheduleAt("a").restore(firstSchedule(saved, founder)));
      await settle();
    },
    join: async (name: string) => {
      const sync = Promise.withResolvers<void>();
      synced = sync.promise;
      await mesh.add(name);
      await settle();
      sync.resolve();
      await settle();
    },
  };
}

describeKind<BackupSchedule>(backupSchedule, async () => ({
  mesh: (await start()).mesh,
  specs: [DAILY, HOURLY, NEVER],
}));

describeFormer(backupSchedule, async () => ({
  mesh: (await start()).mesh,
  collection: "signed-backup-schedule",
  record: { schedule: HOURLY, version: 3 },
  signed: '{"kind":"backup schedule","schedule":{"everyHours":1,"keep":48},"version":3}',
  forged: { schedule: NEVER },
  spec: HOURLY,
}));

describe("the backup schedule", () => {
  it("is not turned off by an unsigned record, even after a restart", async () => {
    const { mesh, scheduleAt } = await start();
    await mesh.run(mesh.node("a").documents.mesh.collection(scheduleCollection).put(MESH, NEVER));
    await mesh.restart("a");
    expect(scheduleAt("a").current()).toEqual(DAILY);
  });

  it("of a restored mesh is an edit, which reaches a node that joins", async () => {
    const { join, restore, scheduleAt } = await start();
    await restore(NEVER);
    await join("c");
    expect(scheduleAt("c").store.find()?.spec).toEqual(NEVER);
  });

  it("of a restored mesh does not replace a user's edit", async () => {
    const { restore, scheduleAt, set } = await start();
    await set("a", NEVER);
    await restore(HOURLY);
    expect([scheduleAt("a").current(), scheduleAt("b").current()]).toEqual([NEVER, NEVER]);
  });

  it("that an earlier release stored without a signature is followed by a new node, and exported", async () => {
    const { join, mesh, scheduleAt } = await start();
    await mesh.run(mesh.node("a").documents.mesh.collection(scheduleCollection).put(MESH, NEVER));
    await join("c");
    expect(scheduleAt("c").current()).toEqual(NEVER);
    const { items } = await mesh.call(fileProcedures(backupSchedule).list, {}, { at: "c" });
    expect(items).toMatchObject([{ item: NEVER }]);
  });

  it("keeps as many backups on a node that cannot verify it", async () => {
    const { join, mesh, scheduleAt, set } = await start();
    await set("a", HOURLY, "bob");
    mesh.users.removeAsStolen("bob");
    await join("c");
    expect(scheduleAt("c").current()).toEqual(HOURLY);
  });

  it("with more backups wins over a later one with fewer", async () => {
    const { mesh, scheduleAt, set } = await start();
    mesh.partition(["b"]);
    await set("a", HOURLY);
    await set("b", NEVER);
    mesh.heal();
    await mesh.clock.advance(1_000);
    expect(scheduleAt("b").current()).toEqual(HOURLY);
  });
});
