import { refusal, TestMesh } from "@pi-controller/feature/testing";
import { DAY_MS } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { manifest } from "../manifest.ts";
import { type AppRecord, MAX_LISTED_BACKUPS } from "../records.ts";
import { AppBackups, type AppBackupsComponents } from "./app-backups.ts";
import { isTrialDue } from "./due.ts";

const { signal } = new AbortController();
const policy = { keeper: "node-id-b", target: null, everyHours: 24, keep: 14 };
const record = { name: "wiki", version: 3, revision: { number: 1 }, backup: policy } as unknown as AppRecord;
const idOf = (index: number) => String(index).padStart(12, "0");
const backup = (index: number) => ({
  id: idOf(index),
  at: new Date(0).toISOString(),
  bytes: 1,
  node: "node-id-a",
  revision: 1,
});

/** A node whose backup 1 has just passed a trial. Further trials find the wrong files. */
async function start(result: object = {}) {
  const mesh = new TestMesh({ manifests: [manifest], features: () => ({}) });
  await mesh.add("a");
  const context = mesh.peer("a").contextOf(manifest);
  const open = vi.fn(async () => ({ isNew: false, offer: {} }));
  const close = vi.fn<AppBackupsComponents["keepers"]["close"]>(async () => ({ problem: null }));
  const hooks = {
    runTask: vi.fn(async () => ({ backups: [backup(2), backup(1)], problem: null, ...result })),
    onOutcome: vi.fn(),
    onSaved: vi.fn(),
  };
  const components = {
    ...context,
    ...hooks,
    keepers: { open, close },
    transfers: { reach: async () => ({}) },
    bundleOf: async () => ({ files: [] }),
  };
  const backups = new AppBackups(components as unknown as AppBackupsComponents);
  await backups.start();
  const testedAt = new Date(context.now()).toISOString();
  const trials = { [idOf(1)]: testedAt, [idOf(0)]: new Date(0).toISOString() };
  await backups.setRepository("wiki", { ...policy, id: context.newId(), password: "p".repeat(43), trials });
  return { ...hooks, backups, close, mesh, open, testedAt, listed: () => close.mock.lastCall?.[1].backups };
}

it("gives the keeper the new list, with the trials that have passed", async () => {
  const { backups, listed, onOutcome, onSaved, testedAt } = await start();
  await backups.backUp(record, { signal });
  expect(listed()).toEqual([
    { ...backup(2), testedAt: null },
    { ...backup(1), testedAt },
  ]);
  expect(onOutcome.mock.calls).toEqual([["wiki", null]]);
  expect(onSaved).toHaveBeenCalledOnce();
});

it.each([
  [2, [1]],
  [0, [1, 0]],
])("remembers the latest trial, and that of the remaining backup %i", async (left, trials) => {
  const { backups } = await start({ backups: [backup(3), backup(left)] });
  await backups.backUp(record, { signal });
  expect(Object.keys(backups.repositoryOf("wiki")?.trials ?? {})).toEqual(trials.map(idOf));
});

it.each(["asked for", "a week old", "of a lost repository"])(
  "counts a backup whose trial fails, and says so (trial %s)",
  async (why) => {
    const { backups, mesh, open } = await start({ problem: "Locked" });
    if (why === "a week old") await mesh.clock.advance(7 * DAY_MS);
    open.mockResolvedValue({ isNew: why === "of a lost repository", offer: {} });
    await expect(backups.backUp(record, { signal, test: why === "asked for" })).rejects.toThrow(
      refusal(
        "UNAVAILABLE",
        "was made, but older ones were not removed: Locked, and its trial restore failed: The files of app wiki",
      ),
    );
    expect(backups.lastBackup(record)?.version).toBe(3);
  },
);

it("does not wait for a trial that is dated far ahead", () => {
  expect([isTrialDue(400 * DAY_MS, 0), isTrialDue(0, 6 * DAY_MS)]).toEqual([true, false]);
});

it("lists the last backup with vanished data, however old it is", async () => {
  const all = Array.from({ length: MAX_LISTED_BACKUPS + 5 }, (_, index) => backup(index));
  const lastGood = all.at(-1)?.id;
  const { backups, listed } = await start({ backups: all, losses: [{ lastGood: "pruned" }, { lastGood }] });
  await backups.backUp(record, { signal });
  expect(listed()?.slice(MAX_LISTED_BACKUPS - 1)).toMatchObject([{ id: lastGood }]);
  expect(listed()?.filter((each) => each.lastGood === lastGood)).toMatchObject([{ id: idOf(0) }]);
});

describe("a backup does not count", () => {
  it("if restic fails, for which the keeper may know the reason", async () => {
    const { backups, close, onOutcome, onSaved, runTask } = await start({ failure: "Status 403" });
    close.mockResolvedValue({ problem: "The drive is full" });
    await expect(backups.backUp(record, { signal, test: true })).rejects.toMatchObject({
      code: "UNAVAILABLE",
    });
    expect(onOutcome.mock.calls).toEqual([["wiki", "The drive is full (Status 403)"]]);
    expect([backups.lastBackup(record), onSaved.mock.calls.length, runTask.mock.calls.length]).toEqual([
      undefined,
      0,
      1,
    ]);
  });

  it.each([
    [undefined, "Keeper lost"],
    ["Status 500", "Status 500"],
  ])("if its keeper is lost (restic's failure: %s)", async (failure, message) => {
    const { backups, close } = await start({ failure });
    close.mockRejectedValue(new Error("Keeper lost"));
    await expect(backups.backUp(record, { signal })).rejects.toMatchObject({ message });
    expect(backups.lastBackup(record)).toBeUndefined();
  });

  it.each([{ keeper: "node-id-c" }, { target: "nas" }])("for the new place %j", async (place) => {
    const { backups } = await start();
    await backups.backUp(record, { signal });
    expect(backups.lastBackup({ ...record, backup: { ...policy, ...place } })).toBeUndefined();
  });

  it("for an app that was deleted meanwhile", async () => {
    const { backups, onSaved } = await start();
    onSaved.mockImplementation(() => backups.setRepository("wiki", undefined));
    await backups.backUp(record, { signal });
    expect(backups.repositoryOf("wiki")).toBeUndefined();
  });
});

it("does not report a cancelled backup as a failure", async () => {
  const { backups, onOutcome } = await start({ failure: "Cancelled" });
  await expect(backups.backUp(record, { signal: AbortSignal.abort() })).rejects.toThrow("Cancelled");
  expect(onOutcome).not.toHaveBeenCalled();
});

it("refuses a backup while they are off, or another is running", async () => {
  const { backups } = await start();
  await expect(backups.backUp({ ...record, backup: null }, { signal })).rejects.toThrow(
    refusal("FAILED_PRECONDITION", "turned off"),
  );
  const first = backups.backUp(record, { signal });
  await expect(backups.backUp(record, { signal })).rejects.toThrow(
    refusal("ABORTED", "already being backed up"),
  );
  await first;
});
