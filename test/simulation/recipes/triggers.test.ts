// Intervals, several triggers, button presses and long durations, from home files to the relays.
import { expect, it } from "vitest";
import { expectTimes, SECOND_MS, spring } from "./calendar.ts";
import { House } from "./house.ts";

const [LAMP, PUMP, BUTTON, RAIN] = [17, 18, 5, 6];
const at = (time: string): number => spring.at("Thu", time);

async function houseWith(...rules: string[]) {
  const house = new House(spring);
  const { "pi-a": outputs, "pi-b": inputs } = house.boards;
  for (const gpio of [BUTTON, RAIN]) inputs.drive(gpio, "high");
  await house.start();
  await house.applyText(`devices:
  - { name: lamp, node: pi-a, kind: switch, gpio: ${LAMP} }
  - { name: pump, node: pi-a, kind: switch, gpio: ${PUMP} }
  - { name: wall, node: pi-b, kind: button, gpio: ${BUTTON} }
  - { name: rain, node: pi-b, kind: contact, class: leak, gpio: ${RAIN} }
rules:
${rules.map((rule, index) => `  - { name: rule-${index}, ${rule} }`).join("\n")}`);
  return {
    house,
    close: (gpio: number, fromMs: number, forMs: number): void => {
      house.at(fromMs, () => inputs.drive(gpio, "low"));
      house.at(fromMs + forMs, () => inputs.drive(gpio, "high"));
    },
    expectEdges: (gpio: number, times: string[], seconds = 3): void =>
      expectTimes(outputs.edgesOf(gpio), times.map(at), seconds * SECOND_MS),
  };
}

const toggle = (device: string): string => `actions: [{ set: ${device}, value: toggle }]`;

it("neither shifts nor repeats an interval after a power cut", async () => {
  const pulse = (device: string): string => `actions: [{ set: ${device}, value: on, for: 1m }]`;
  const { expectEdges, house } = await houseWith(
    `when: { every: 1h, months: Nov-Mar }, ${pulse("pump")}`,
    `when: { every: 30m }, ${pulse("lamp")}`,
  );
  house.cutPower("pi-a", at("00:02"), at("00:03"));
  house.cutPower("pi-a", at("00:32"), at("00:33"));
  await house.live(at("01:05"));
  expectEdges(PUMP, ["00:00", "00:01", "01:00", "01:01"]);
  expectEdges(LAMP, ["00:00", "00:01", "00:30", "00:31", "01:00", "01:01"]);
});

it("fires for each of several triggers, and once for times that coincide", async () => {
  const { close, expectEdges, house } = await houseWith(
    `when: [{ at: ["00:00", "00:10", sunrise-5h] }, { every: 2h }, { device: wall, to: on }], ${toggle("lamp")}`,
  );
  close(BUTTON, at("00:20"), 200);
  await house.live(at("01:00"));
  expectEdges(LAMP, ["00:00", "00:10", "00:20", "00:55"], 60);
});

it("acts on a further trigger's change during a power cut", async () => {
  const { close, expectEdges, house } = await houseWith(
    `when: [{ device: wall, to: on }, { device: rain, to: wet }], ${toggle("lamp")}`,
  );
  house.cutPower("pi-a", at("00:02"), at("00:04"));
  close(RAIN, at("00:03"), 600_000);
  await house.live(at("00:06"));
  expectEdges(LAMP, ["00:04"], 20);
});

it("counts each press of a button as exactly one of short, long and double", async () => {
  const { close, expectEdges, house } = await houseWith(
    `when: { device: wall, press: short }, ${toggle("lamp")}`,
    "when: { device: wall, press: long }, actions: [{ set: pump, value: on }]",
    "when: { device: wall, press: double }, actions: [{ set: pump, value: off }]",
  );
  for (const time of ["00:01", "00:02", "00:04"]) close(BUTTON, at(time), 150);
  close(BUTTON, at("00:03"), 20_000);
  close(BUTTON, at("00:04") + 300, 150);
  await house.live(at("00:05"));
  expectEdges(LAMP, ["00:01", "00:02"]);
  expectEdges(PUMP, ["00:03", "00:04"]);
});

it("does not act on an old press when the link to the button returns", async () => {
  const { close, expectEdges, house } = await houseWith(
    `when: { device: wall, press: short }, ${toggle("lamp")}`,
  );
  house.cutLink(at("00:01"), at("00:03"));
  close(BUTTON, at("00:02"), 150);
  house.restart("pi-a", at("00:04"));
  await house.live(at("00:06"));
  expectEdges(LAMP, []);
});

it.each([
  ["continues a long duration through a power cut of the rule's node", "pi-a", false, "01:00"],
  ["continues a long duration through a power cut of the input's node", "pi-b", false, "01:00"],
  ["restarts a long duration whose input changed during a power cut", "pi-a", true, "01:31"],
] as const)("%s", async (_title, pi, rains, expected) => {
  const { close, expectEdges, house } = await houseWith(
    "while: { device: rain, is: dry, for: 1h }, keep: [{ device: pump, value: on }]",
  );
  close(RAIN, at("00:00"), 500);
  house.cutPower(pi, at("00:30"), at("00:33"));
  if (rains) close(RAIN, at("00:31"), 500);
  await house.live(at("01:35"));
  expectEdges(PUMP, [expected]);
});

it.each([
  ["counts a short outage towards a duration that began hours before", "03:20", "04:00"],
  ["restarts a long duration after an outage of hours", "05:10", "09:10"],
])("%s", async (_title, back, expected) => {
  const { close, expectEdges, house } = await houseWith(
    "while: { device: rain, is: dry, for: 4h }, keep: [{ device: pump, value: on }]",
  );
  close(RAIN, at("00:00"), 500);
  house.cutPower("pi-a", at("03:00"), at(back));
  await house.live(at("09:15"));
  expectEdges(PUMP, [expected], 20);
});

it("names the line of a mistake in a list of triggers", async () => {
  const rule = `when: [{ at: "06:00" },\n      { device: rain, press: long }], ${toggle("lamp")}`;
  await expect(houseWith(rule)).rejects.toThrow(/line 8: .* when\.device: press needs a button/);
});

it("names the line of a mistyped interval", async () => {
  const rule = `when: { at: "06:00",\n      every: 2 dys }, ${toggle("lamp")}`;
  await expect(houseWith(rule)).rejects.toThrow(/line 8: .* when\.every\w*: must be a duration/);
});

it.each(["24:00", "23:59:59"])(
  "keeps an output on until midnight for a window that ends at %s",
  async (end) => {
    const { house } = await houseWith(
      `while: { after: 0:00, before: ${end}, days: Thu }, keep: [{ device: lamp, value: on }]`,
      `while: { after: 11pm, before: ${end}, days: Thu }, keep: [{ device: pump, value: on }]`,
    );
    const midnightMs = spring.at("Fri", "00:00");
    await house.live(spring.at("Fri", "00:05"));
    expectTimes(house.boards["pi-a"].edgesOf(LAMP), [at("00:00"), midnightMs], 500);
    expectTimes(house.boards["pi-a"].edgesOf(PUMP), [at("23:00"), midnightMs], 500);
  },
);
