import { memoryCollection } from "@pi-controller/document/simulated";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it, vi } from "vitest";
import { type BackupWatchComponents, backupWatch } from "./backup-watch.ts";

it("watches a node's backups from enrolment until revocation, even if it is never seen alive", async () => {
  const clock = new VirtualClock();
  const backups = memoryCollection<object>();
  const documents = { mesh: { collection: memoryCollection }, node: () => ({ collection: () => backups }) };
  let members: readonly string[] = [];
  const onChange = vi.fn<() => void>();
  const observe = vi.fn<(listener: () => void) => () => void>(() => () => {});
  const watch = backupWatch({
    documents: documents as unknown as BackupWatchComponents["documents"],
    nodes: { all: () => members },
    trust: { observe: (listener) => observe(listener as () => void) },
    clock,
    caughtUp: Promise.resolve(),
    onChange,
  });
  const isBackupNoticedWith = async (ids: readonly string[]) => {
    members = ids;
    for (const [listener] of observe.mock.calls) listener();
    await clock.advance(1_000);
    onChange.mockClear();
    await backups.put("backup", {});
    await clock.advance(1_000);
    return onChange.mock.calls.length > 0;
  };

  await watch.start(new AbortController().signal);
  expect(await isBackupNoticedWith(["pi-b"])).toBe(true);
  expect(await isBackupNoticedWith([])).toBe(false);
  await watch.stop();
});

it("does not start a check until the node has caught up with the mesh", async () => {
  const clock = new VirtualClock();
  const document = { collection: memoryCollection };
  const { promise: caughtUp, resolve } = Promise.withResolvers<void>();
  const onChange = vi.fn<() => void>();
  const watch = backupWatch({
    documents: { mesh: document, node: () => document } as unknown as BackupWatchComponents["documents"],
    nodes: { all: () => ["pi-a"] },
    trust: { observe: () => () => {} },
    clock,
    caughtUp,
    onChange,
  });
  await watch.start(new AbortController().signal);
  await clock.advance(10_000);
  expect(onChange).not.toHaveBeenCalled();
  resolve();
  await clock.advance(0);
  expect(onChange).toHaveBeenCalledOnce();
});

it("starts a check within a second of a revocation", async () => {
  const clock = new VirtualClock();
  const document = { collection: memoryCollection };
  const members = ["pi-a", "pi-b"];
  const onChange = vi.fn<() => void>();
  const observe = vi.fn<(listener: () => void) => () => void>(() => () => {});
  await backupWatch({
    documents: { mesh: document, node: () => document } as unknown as BackupWatchComponents["documents"],
    nodes: { all: () => members },
    trust: { observe: (listener) => observe(listener as () => void) },
    clock,
    caughtUp: Promise.resolve(),
    onChange,
  }).start(new AbortController().signal);
  await clock.advance(1_000);
  onChange.mockClear();
  members.pop();
  for (const [listener] of observe.mock.calls) listener();
  await clock.advance(1_000);
  expect(onChange).toHaveBeenCalledOnce();
});
