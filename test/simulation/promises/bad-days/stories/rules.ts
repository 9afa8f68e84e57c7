import { expect } from "vitest";
import { type Home } from "../home.ts";
import { creationAndDeletion, type Plot, type Step, type Story, setting, statusOf } from "../story.ts";
import {
  API_SENSOR,
  addDevice,
  expectValue,
  operate,
  report,
  untilValue,
  VIRTUAL_SWITCH,
} from "./devices.ts";

/** A rule that is edited at each step. */
async function editedRule(home: Home, name: string, rule: (step: Step) => object): Promise<Plot> {
  await home.send("POST rules", { name, ...rule(2) });
  const plot = setting(home, `rules/${name}`, rule);
  return {
    ...plot,
    async shows(pi, step) {
      await plot.shows(pi, step);
      // After a timeout, a rule can show a change that it does not run yet.
      expect(await pi.send(`GET rules/${name}`)).not.toHaveProperty("pending");
    },
  };
}

export const ruleStories: readonly Story[] = [
  ...creationAndDeletion({
    noun: "a rule",
    feature: "rules",
    path: "rules",
    create: (home, name) =>
      home.send("POST rules", {
        name,
        node: home.shed.id,
        when: { type: "time", at: "03:00" },
        actions: [{ type: "alert", title: "Night" }],
      }),
  }),
  {
    title: "a change fires a rule",
    features: ["rules"],
    async begin(home) {
      await addDevice(home, "bell", VIRTUAL_SWITCH);
      await addDevice(home, "volume", { kind: "number" });
      const when = { type: "change", device: "bell", to: "on" };
      return {
        ...(await editedRule(home, "ring", (step) => ({
          when,
          actions: [{ type: "set", device: "volume", value: 10 + step }],
        }))),
        async works(step) {
          await operate(home.shed, "volume", 0);
          await operate(home.shed, "bell", "on");
          await untilValue(home, "volume", 10 + step);
          await operate(home.shed, "bell", "off");
        },
      };
    },
  },
  {
    title: "a disabled rule lets go of its output",
    features: ["rules"],
    async begin(home) {
      await addDevice(home, "winter", VIRTUAL_SWITCH);
      await addDevice(home, "fan", { kind: "switch", gpio: 22 });
      await home.send("POST rules", {
        name: "airing",
        while: { device: "winter", is: "off" },
        keep: [{ device: "fan", value: "on" }],
      });
      return {
        change: (step) => home.send(`POST rules/airing/${step === 1 ? "disable" : "enable"}`, {}),
        shows: async (pi, step) =>
          expect(await pi.send("GET rules/airing")).toMatchObject({ enabled: step !== 1 }),
        works: (step) => untilValue(home, "fan", step === 1 ? 0 : 1),
      };
    },
  },
  {
    title: "an alarm reaches the phone",
    features: ["rules", "alerts"],
    async begin(home) {
      await addDevice(home, "freezer", API_SENSOR);
      await report(home.shed, "freezer", -20);
      return {
        ...(await editedRule(home, "thaw", (step) => ({
          while: { device: "freezer", above: -12 },
          alert: { title: `Thawing ${step}`, severity: "critical" },
        }))),
        async works(step) {
          await home.expectAlert(new RegExp(`^Thawing ${step}`, "m"), () => report(home.shed, "freezer", 0));
          await home.expectAlert(/All clear: Thawing/, () => report(home.shed, "freezer", -20));
        },
      };
    },
  },
  {
    title: "a trip holds until it is reset",
    features: ["rules", "devices"],
    async begin(home) {
      await addDevice(home, "probe", API_SENSOR);
      await addDevice(home, "boiler", { kind: "switch", gpio: 23 });
      await report(home.shed, "probe", 20);
      await home.send("POST rules", {
        name: "overheating",
        while: { device: "probe", above: 60 },
        block: [{ device: "boiler" }],
        reset: "manual",
      });
      async function overheat(): Promise<void> {
        await report(home.shed, "probe", 90);
        await home.wait(2_000);
        await report(home.shed, "probe", 20);
      }
      return {
        change: (step) => (step === 1 ? home.send("POST devices/boiler/reset", {}) : overheat()),
        shows: (pi) => expectValue(pi, "boiler", 0),
        works: async (step) =>
          expect((await statusOf(operate(home.shed, "boiler", "on", { forSeconds: 1 }))) === 200).toBe(
            step === 1,
          ),
      };
    },
  },
  {
    title: "a time rule fires on the next day",
    features: ["rules"],
    async begin(home) {
      await addDevice(home, "dawn", { kind: "number" });
      await home.send("POST rules", {
        name: "dawn",
        when: { type: "time", at: "08:01" },
        actions: [{ type: "set", device: "dawn", value: 50 }],
      });
      return {
        change: (step) => operate(home.entry, "dawn", step),
        async shows(pi) {
          expect(await pi.send("GET rules/dawn")).toMatchObject({ status: "active" });
        },
        nextMorning: () => untilValue(home, "dawn", 50),
      };
    },
  },
  {
    title: "a rule on two nodes is saved on both or neither",
    features: ["rules"],
    async begin(home) {
      await addDevice(home, "east", { kind: "number", node: home.first.id });
      await addDevice(home, "west", { kind: "number" });
      await home.until(() =>
        Promise.all([home.shed.send("GET devices/east"), home.first.send("GET devices/west")]),
      );
      const rule = (step: Step): object => ({
        when: { type: "time", at: "08:01" },
        actions: ["east", "west"].map((device) => ({ type: "set", device, value: 10 + step })),
      });
      return {
        ...(await editedRule(home, "both", rule)),
        nextMorning: () => Promise.all(["east", "west"].map((name) => untilValue(home, name, 12))),
      };
    },
  },
];
