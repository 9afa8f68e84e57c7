// Compares the reasoner with the engine on random conditions. A false warning would show as a result that was ruled out.
import { pick, seededRandom } from "@pi-controller/runtime";
import { expect, it } from "vitest";
import type { Condition } from "../contract/index.ts";
import { ConditionTracker } from "../engine/condition-tracker.ts";
import { keep, specNamed } from "../testing/sample-rules.ts";
import { HOUSE, MINUTE, TestHome } from "../testing/test-home.ts";
import { exactly } from "./ranges.ts";
import { Reasoner } from "./reasoner.ts";
import { Year } from "./year.ts";

type Choose = <Item>(...items: Item[]) => Item;

const place = { timeZone: "Europe/Berlin", location: { latitude: 52.52, longitude: 13.4 } };

function randomCondition(choose: Choose, depth: number): Condition {
  const inner = (): Condition => randomCondition(choose, depth - 1);
  const simple: (() => Condition)[] = [
    () => ({ device: "door", is: choose("open", "closed") }),
    () => ({ device: "air", [choose("above", "below")]: choose(10, 20, 30), hysteresis: choose(0, 5, 15) }),
    () => ({ after: choose("02:30", "22:00", "sunset"), before: choose("03:00", "12:00", "sunrise+1h") }),
    () => ({ days: [choose("sat", "sun")] }),
  ];
  const groups = [
    () => ({ all: [inner(), inner()] }),
    () => ({ any: [inner(), inner()] }),
    () => ({ not: inner() }),
  ];
  return {
    ...choose(...(depth === 0 ? simple : groups))(),
    forSeconds: choose(undefined, undefined, 1_800, 5_400),
  };
}

it.each([1, 2, 3])("never rules out results that two running conditions have (seed %i)", async (seed) => {
  const random = seededRandom(seed);
  const choose: Choose = <Item>(...items: Item[]) => pick(random, items) as Item;
  // Daylight saving begins on the second day.
  const home = await TestHome.start("2026-03-28T00:00:00Z");
  home.node("house").setPlace(place);
  const year = new Year({ ...place, nowMs: home.clock.now() });
  const running = Array.from({ length: 20 }, () => {
    const spec = specNamed("rule", {
      ...keep(randomCondition(choose, choose(0, 0, 1, 2, 3))),
      staleAfterSeconds: 86_400,
    });
    return { spec, tracker: new ConditionTracker(home.componentsOf(HOUSE), spec, () => {}) };
  });
  for (const { spec, tracker } of running) {
    await year.load(spec);
    tracker.start();
  }
  // No window or gap is shorter than a step, so the trackers see each one.
  for (let step = 0; step < 96; step++) {
    const [air, door] = [choose(-40, 10, 15, 20, 25, 30, 85), choose(0, 1, 1, 1)];
    home.report("air", air);
    home.report("door", door);
    const values = { time: home.clock.now(), "air/temperature": air, "door/closed": door };
    const now = {
      all: Object.entries(values).map(([variable, value]) => ({ variable, within: exactly(value) })),
    };
    for (const first of running) {
      const pair = [first, choose(...running)];
      const reasoner = new Reasoner({ deviceOf: (name) => home.devices.get(name), year });
      const results = pair.map(({ spec, tracker }) => reasoner.condition(spec, tracker.evaluate() === true));
      expect(reasoner.isPossible(now, ...results), JSON.stringify(pair.map(({ spec }) => spec.while))).toBe(
        true,
      );
    }
    await home.clock.advance(30 * MINUTE);
  }
});
