import { expect } from "vitest";
import type { Home } from "../home.ts";
import type { Pi } from "../pi.ts";
import { creationAndDeletion, type Step, type Story } from "../story.ts";

export const API_SENSOR = { kind: "sensor", source: "api", staleAfterSeconds: null } as const;
export const VIRTUAL_SWITCH = { kind: "switch", virtual: true } as const;

interface State {
  readonly values: Readonly<Record<string, number>>;
  readonly today?: number;
}

export function addDevice(home: Home, name: string, settings: object): Promise<unknown> {
  return home.send("POST devices", { name, node: home.shed.id, ...settings });
}

export function operate(pi: Pi, name: string, value: number | string, more: object = {}): Promise<unknown> {
  return pi.send(`POST devices/${name}/state`, { value, ...more });
}

export function report(pi: Pi, name: string, value: number): Promise<unknown> {
  return pi.send(`POST devices/${name}/readings`, { values: { value } });
}

export async function stateOf(pi: Pi, name: string): Promise<State> {
  return (await pi.send<{ state: State }>(`GET devices/${name}`)).state;
}

/** Asserts the value of a device's first channel. */
export async function expectValue(pi: Pi, name: string, value: number): Promise<void> {
  const state = await stateOf(pi, name);
  expect(Object.values(state.values)[0], `${name} ${JSON.stringify(state)}`).toBe(value);
}

export function untilValue(home: Home, name: string, value: number): Promise<void> {
  return home.until(() => expectValue(home.shed, name, value));
}

export const deviceStories: readonly Story[] = [
  ...creationAndDeletion({
    noun: "a switch",
    feature: "devices",
    path: "devices",
    create: (home, name) =>
      addDevice(home, name, {
        kind: "switch",
        gpio: (name.startsWith("new") ? 4 : 25) + Number(name.at(-1)),
      }),
  }),
  {
    title: "a number keeps its value",
    features: ["devices"],
    async begin(home) {
      await addDevice(home, "limit", { kind: "number" });
      return {
        change: (step) => operate(home.entry, "limit", 10 + step),
        shows: (pi, step) => expectValue(pi, "limit", 10 + step),
      };
    },
  },
  {
    title: "a virtual switch keeps its state",
    features: ["devices"],
    async begin(home) {
      await addDevice(home, "away", VIRTUAL_SWITCH);
      return {
        change: (step) => operate(home.entry, "away", step === 1 ? "on" : "off"),
        shows: (pi, step) => expectValue(pi, "away", step % 2),
      };
    },
  },
  {
    title: "a sensor keeps a value that never goes stale",
    features: ["devices"],
    async begin(home) {
      await addDevice(home, "tank", API_SENSOR);
      return {
        change: (step) => report(home.entry, "tank", step),
        shows: (pi, step) => expectValue(pi, "tank", step),
      };
    },
  },
  {
    title: "a counter keeps the total that it was set to",
    features: ["devices"],
    async begin(home) {
      await addDevice(home, "gas", { kind: "counter", gpio: 16 });
      return {
        change: (step) => home.send("PATCH devices/gas", { startCount: 100 + step }),
        shows: (pi, step) => expectValue(pi, "gas", 100 + step),
      };
    },
  },
  {
    title: "a number moves to another node with its value",
    features: ["devices"],
    async begin(home) {
      await addDevice(home, "nomad", { kind: "number" });
      await operate(home.shed, "nomad", 7);
      const place = (step: Step): object => ({
        node: (step === 1 ? home.first : home.shed).id,
        room: `Room ${step}`,
      });
      return {
        change: (step) => home.send("PATCH devices/nomad", place(step)),
        async shows(pi, step) {
          const device = await pi.send("GET devices/nomad");
          expect(device).toMatchObject(place(step));
          expect(device).not.toHaveProperty("duplicates.0");
          await expectValue(pi, "nomad", 7);
        },
      };
    },
  },
  {
    title: "a pump stops at its longest time on",
    features: ["devices"],
    async begin(home) {
      await addDevice(home, "pump", { kind: "switch", gpio: 17 });
      const seconds = [10, 20, 30] as const;
      return {
        change: (step) => home.send("PATCH devices/pump", { maxOnSeconds: seconds[step] }),
        shows: async (pi, step) =>
          expect(await pi.send("GET devices/pump")).toMatchObject({ longestOnSeconds: seconds[step] }),
        async works(step) {
          const operated = operate(home.shed, "pump", "on");
          await Promise.all([
            operated,
            home.wait(seconds[step] * 1_000 - 3_000).then(() => expectValue(home.shed, "pump", 1)),
          ]);
          await home.wait(6_000);
          await expectValue(home.shed, "pump", 0);
        },
      };
    },
  },
  {
    title: "a thermostat heats up to its target",
    features: ["devices"],
    async begin(home) {
      await addDevice(home, "room", { ...API_SENSOR, unit: "°C" });
      await addDevice(home, "heater", { kind: "switch", gpio: 18 });
      const shortest = { minOnSeconds: 5, minOffSeconds: 5 };
      await addDevice(home, "heating", {
        kind: "thermostat",
        sensor: "room",
        output: "heater",
        target: 10,
        ...shortest,
      });
      const targets = [15, 20, 25] as const;
      return {
        change: (step) => operate(home.entry, "heating", targets[step]),
        shows: (pi, step) => expectValue(pi, "heating", targets[step]),
        async works(step) {
          await report(home.shed, "room", targets[step] - 2);
          await untilValue(home, "heater", 1);
          await report(home.shed, "room", targets[step] + 2);
          await untilValue(home, "heater", 0);
        },
      };
    },
  },
  {
    title: "a shutter opens and closes",
    features: ["devices"],
    async begin(home) {
      await addDevice(home, "shutter", {
        kind: "cover",
        class: "shutter",
        openGpio: 20,
        closeGpio: 21,
        travelSeconds: 9,
      });
      return {
        change: (step) => home.send("PATCH devices/shutter", { travelSeconds: 4 + step }),
        shows: async (pi, step) =>
          expect(await pi.send("GET devices/shutter")).toMatchObject({
            settings: { travelSeconds: 4 + step },
          }),
        async works() {
          await operate(home.shed, "shutter", "open");
          await untilValue(home, "shutter", 100);
          await operate(home.shed, "shutter", "close");
          await untilValue(home, "shutter", 0);
        },
      };
    },
  },
  {
    title: "a chip is read at its interval",
    features: ["sensors"],
    async begin(home) {
      await addDevice(home, "air", { kind: "sensor", chip: "bme280" });
      return {
        change: (step) => home.send("PATCH devices/air", { intervalSeconds: 10 + step }),
        shows: async (pi, step) =>
          expect(await pi.send("GET devices/air")).toMatchObject({
            intervalSeconds: 10 + step,
            state: { status: "ok" },
          }),
        async works() {
          const before = await stateOf(home.shed, "air");
          await home.until(async () => expect(await stateOf(home.entry, "air")).not.toEqual(before));
        },
      };
    },
  },
];
