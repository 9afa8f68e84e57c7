import { DAY_MS, MINUTE_MS } from "@pi-controller/schema";
import { expect } from "vitest";
import { type Home } from "../home.ts";
import { STEPS, type Story, statusOf } from "../story.ts";
import { API_SENSOR, addDevice, expectValue, operate, report, stateOf, VIRTUAL_SWITCH } from "./devices.ts";

const METER = { ...API_SENSOR, meter: "water", channels: { value: { type: "total", unit: "L" } } } as const;

async function consumedLately(home: Home, name: string): Promise<number> {
  const { channels } = await home.shed.send<{ channels: { increase: (number | null)[] }[] }>(
    `GET devices/${name}/history?range=week`,
  );
  return (channels[0]?.increase ?? []).reduce((sum: number, each) => sum + (each ?? 0), 0);
}

/** The day that the shed believes it is. */
async function dayOf(home: Home): Promise<number> {
  return Math.floor(Date.parse((await home.shed.send<{ time: string }>("GET mesh/clock")).time) / DAY_MS);
}

/** Asserts that a meter's consumption, as `read` gives it, grows with its readings and is never lost on the same day. */
function meterStory(title: string, name: string, read: (home: Home) => Promise<number | undefined>): Story {
  return {
    title,
    features: ["devices", "history"],
    async begin(home) {
      await addDevice(home, name, METER);
      let total = 1_000;
      await report(home.shed, name, total);
      const firstDay = await dayOf(home);
      await home.wait(2_000);
      total += 100;
      await report(home.shed, name, total);
      return {
        change: (step) => home.send(`PATCH devices/${name}`, { room: `Cellar ${step}` }),
        async shows(pi, step) {
          expect(await pi.send(`GET devices/${name}`)).toMatchObject({ room: `Cellar ${step}` });
          await expectValue(pi, name, total);
        },
        async works() {
          const before = (await read(home)) ?? 0;
          if ((await dayOf(home)) === firstDay) expect(before).toBeGreaterThanOrEqual(100);
          expect(before).toBeLessThanOrEqual(total - 1_000);
          total += 5;
          await report(home.shed, name, total);
          await home.until(async () => expect(await read(home)).toBeCloseTo(before + 5));
        },
      };
    },
  };
}

export const historyStories: readonly Story[] = [
  meterStory(
    "a meter keeps today's total",
    "water",
    async (home) => (await stateOf(home.shed, "water")).today,
  ),
  meterStory("a meter keeps its history", "well", (home) => consumedLately(home, "well")),
  {
    title: "a deleted history stays deleted",
    features: ["history"],
    async begin(home) {
      const path = `nodes/${home.shed.id}/device-history`;
      for (const step of STEPS) await addDevice(home, `gone-${step}`, VIRTUAL_SWITCH);
      await home.wait(MINUTE_MS + 1_000);
      for (const step of STEPS) await home.send(`DELETE devices/gone-${step}`);
      const firstDay = await dayOf(home);
      return {
        // After 400 days, there may be nothing left to delete.
        change: (step) =>
          step === 2
            ? statusOf(home.send(`DELETE ${path}/gone-2`))
            : home.send(`DELETE ${path}/gone-${step}`),
        async shows(pi, step) {
          const names = (await pi.send<{ items: { name: string }[] }>(`GET ${path}`)).items.map(
            ({ name }) => name,
          );
          expect(names).not.toContain(`gone-${step}`);
          if (step < 2 && (await dayOf(home)) === firstDay) expect(names).toContain(`gone-${step + 1}`);
        },
      };
    },
  },
  {
    title: "a switch's changes are listed",
    features: ["history"],
    async begin(home) {
      await addDevice(home, "siren", { ...VIRTUAL_SWITCH, class: "siren" });
      const firstDay = await dayOf(home);
      async function timesOn(): Promise<string[]> {
        const { items } = await home.shed.send<{ items: { at: string; values?: { on?: number } }[] }>(
          "GET devices/siren/changes?range=day&limit=1000",
        );
        return items.filter(({ values }) => values?.on === 1).map(({ at }) => at);
      }
      let first: string | undefined;
      return {
        change: (step) => home.send("PATCH devices/siren", { room: `Hall ${step}` }),
        shows: async (pi, step) =>
          expect(await pi.send("GET devices/siren")).toMatchObject({ room: `Hall ${step}` }),
        async works() {
          const [previous] = await timesOn();
          await operate(home.shed, "siren", "on", { forSeconds: 2 });
          await home.wait(5_000);
          const times = await timesOn();
          expect(times[0]).not.toBe(previous);
          first ??= times[0];
          if ((await dayOf(home)) === firstDay) expect(times).toContain(first);
        },
      };
    },
  },
];
