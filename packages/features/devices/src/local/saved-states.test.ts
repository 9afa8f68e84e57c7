import { memoryState } from "@pi-controller/feature/testing";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it, vi } from "vitest";
import { manifest } from "../manifest.ts";
import { diskWith, MemoryFile } from "../testing/memory-files.ts";
import { type SavedOutput, SavedStates, statesFormat } from "./saved-states.ts";

const on: SavedOutput = {
  value: 1,
  onSinceMs: 0,
  clockOffsetMs: 100,
  lastStopMs: 0,
  at: { wallMs: 0, bootId: "first", uptimeMs: 100 },
};

async function open(text?: string) {
  const [clock, statesFile, warn] = [new VirtualClock(), Object.assign(new MemoryFile(), { text }), vi.fn()];
  const logger = { ...silentLogger, warn };
  const state = memoryState(manifest, diskWith({ "device-states.json": statesFile }), { logger });
  const saved = new SavedStates({
    clock,
    statesFile: state.open("states", statesFormat),
    logger,
    random: seededRandom(1),
  });
  await saved.load((id) => id !== "deleted");
  return {
    clock,
    saved,
    statesFile,
    warn,
    stored: () => JSON.parse(statesFile.text ?? "{}") as Record<string, object>,
  };
}

it.each([
  ["{", 1],
  [undefined, 0],
])("starts from the file %s with %i warnings", async (text, warnings) => {
  expect((await open(text)).warn).toHaveBeenCalledTimes(warnings);
});

it("drops the states of deleted devices within five minutes", async () => {
  const { clock, saved, stored } = await open('{"deleted":{},"pump":{},"lamp":{}}');
  saved.delete("pump");
  await clock.advance(300_000);
  expect(stored()).toEqual({ lamp: {} });
});

it("writes only after a change", async () => {
  const { saved, statesFile } = await open();
  await saved.flush();
  saved.set("pump", {});
  await saved.flush();
  saved.delete("unknown");
  await saved.stop();
  expect(statesFile.writes).toBe(1);
});

it("retries a write once the card has room", async () => {
  const { clock, saved, statesFile, stored } = await open();
  statesFile.isFull = true;
  saved.set("pump", {});
  await expect(saved.flush()).rejects.toThrow("Could not save");
  statesFile.isFull = false;
  await clock.advance(60_000);
  expect(stored()).toEqual({ pump: {} });
});

it.each<[Partial<SavedOutput>, Partial<SavedOutput>, boolean]>([
  [{}, { value: 0 }, true],
  [{ timedUntilMs: 10 }, { timedUntilMs: 9 }, true],
  [{}, { at: { ...on.at, bootId: "second" } }, true],
  [{ timedUntilMs: 10 }, { timedUntilMs: 11 }, false],
  [{}, { value: 50 }, false],
  [{ value: 0 }, { timedUntilMs: 10 }, false],
])("on a busy node, saves an output's change from %j to %j at once: %s", async (from, to, isUrgent) => {
  const { clock, saved, stored } = await open();
  const [before, after] = [
    { ...on, ...from },
    { ...on, ...to },
  ];
  for (let count = 0; count < 100; count++) await saved.saveOutput("pump", before);
  await saved.saveOutput("pump", after);
  expect(stored()["pump"]).toEqual({ output: isUrgent ? after : before });
  await clock.advance(5_000);
  expect(stored()["pump"]).toEqual({ output: after });
});
