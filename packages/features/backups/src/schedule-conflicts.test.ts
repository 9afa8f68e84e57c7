import { afterLoading } from "@pi-controller/feature/state";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { implement } from "@pi-controller/procedures";
import { expect, it } from "vitest";
import { type BackupSchedule, scheduleBackups } from "./contract/index.ts";
import { manifest } from "./manifest.ts";
import { Schedule } from "./schedule.ts";

const DEFAULT = { everyHours: 24, keep: 14 };

async function start() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const schedule = new Schedule({ ...context, meshSync: { wasLost: false, synced: Promise.resolve() } });
      const procedures = [implement(scheduleBackups, (wanted, call) => schedule.set(wanted, call))];
      return { backups: { schedule, procedures, services: [afterLoading([schedule.file], schedule)] } };
    },
  });
  await mesh.add("a", "b", "c");
  async function set(at: string, wanted: BackupSchedule, ifMatch?: string[]) {
    await mesh.call(scheduleBackups, wanted, { at, context: { ifMatch } });
    await mesh.clock.advance(1_000);
  }
  return { mesh, scheduleAt: (at: string) => mesh.peer(at).features.backups.schedule, set };
}

describeResourceContract("the backup schedule", async () => {
  const { mesh, scheduleAt, set } = await start();
  return {
    mesh,
    save: (at, variant) =>
      set(at, variant === undefined ? DEFAULT : { everyHours: variant, keep: 10 + variant }),
    async read(at) {
      const { everyHours, keep } = scheduleAt(at).current();
      if (everyHours === DEFAULT.everyHours) return undefined;
      expect(keep - 10, "a mixture of two schedules").toBe(everyHours);
      return everyHours as Variant;
    },
    conflicts: (at) => scheduleAt(at).records.conflicts(),
  };
});

it("a schedule with more backups wins over a later one with fewer", async () => {
  const { mesh, scheduleAt, set } = await start();
  mesh.partition(["b"]);
  await set("a", { everyHours: 6, keep: 30 });
  await set("b", { everyHours: null, keep: 7 });
  mesh.heal();
  await mesh.clock.advance(1_000);
  expect(scheduleAt("b").current()).toEqual({ everyHours: 6, keep: 30 });
});

it("a schedule's revision allows one save", async () => {
  const { scheduleAt, set } = await start();
  const ifMatch = [scheduleAt("b").revision];
  await set("a", { everyHours: 6, keep: 14 }, ifMatch);
  await expect(set("b", { everyHours: 24, keep: 30 }, ifMatch)).rejects.toThrow(
    "has changed since you read it",
  );
});
