// The surplus heater and the Zigbee recipe of the manual, through two days with faults.

import { MINUTE_MS } from "@pi-controller/schema";
import { describe, it } from "vitest";
import { examplesOf } from "../../support/examples.ts";
import { type Day, expectTimes, spring } from "./calendar.ts";
import { House } from "./house.ts";

const at = (day: Day, time: string): number => spring.at(day, time);
const times = (day: Day, ...all: string[]): number[] => all.map((time) => at(day, time));

async function runDays() {
  const house = new House(spring);
  const { broker } = house;
  const heater = broker.addPlug("boiler", house.mesh.clock);
  const during = (day: Day, from: string, to: string) =>
    house.nowMs >= at(day, from) && house.nowMs < at(day, to);
  house.everyMinute(() => {
    const solar = during("Thu", "10:00", "15:00") || during("Fri", "10:00", "15:00") ? 3_000 : 0;
    const reading = { id: 0, total_act_power: 300 + (heater.isOn ? 2_000 : 0) - solar };
    if (!during("Fri", "11:00", "12:00"))
      broker.publish("em/events/rpc", { method: "NotifyStatus", params: { "em:0": reading } });
  });
  const zigbee = (atMs: number, name: string, payload: object) =>
    house.at(atMs, () => broker.publish(`zigbee2mqtt/${name}`, payload, true));
  broker.publish("zigbee2mqtt/Front door", { contact: true }, true);
  for (const atMs of times("Thu", "07:00", "07:30")) zigbee(atMs, "Hall remote", { action: "single" });
  zigbee(at("Fri", "07:00"), "Hall remote", { action: "double" });
  zigbee(at("Thu", "18:00"), "Front door/availability", { state: "offline" });
  zigbee(at("Thu", "19:00"), "Front door/availability", { state: "online" });
  zigbee(at("Fri", "08:00"), "Front door", { contact: false });
  zigbee(at("Fri", "08:30"), "Front door", { contact: true });
  // The heater is off only during this reboot, which falls between two readings.
  house.restart("pi-a", at("Thu", "11:00:20"));
  house.cutPower("pi-a", at("Thu", "13:00"), at("Thu", "14:00"));
  house.at(at("Fri", "13:00:10"), () => broker.setRunning(false));
  house.at(at("Fri", "13:00:30"), () => broker.setRunning(true));
  await house.start();
  await house.applyText(
    examplesOf(["docs/guides/mqtt-devices.md"]).find(({ text }) => text.includes("surplus"))?.text ?? "",
  );
  await house.apply("zigbee-devices");
  await house.live(at("Fri", "16:00"));
  return { heater, house };
}

describe("two days with devices on MQTT", () => {
  let running: ReturnType<typeof runDays> | undefined;
  const days = () => (running ??= runDays());

  it("heats water only while the node runs and the meter shows a surplus", async () => {
    const expected = [
      ...times("Thu", "10:02", "11:00", "11:00", "13:01", "14:02", "15:00"),
      ...times("Fri", "10:02", "11:01", "12:02", "15:00"),
    ];
    expectTimes(
      (await days()).heater.switchings.map(({ atMs }) => atMs),
      expected,
      1.5 * MINUTE_MS,
    );
  });

  it("switches the light for each press, and not for the retained ones after a restart", async () => {
    const expected = [...times("Thu", "07:00", "07:30"), ...times("Fri", "07:00", "07:05")];
    expectTimes((await days()).house.boards["pi-a"].edgesOf(24), expected, 1_000);
  });

  it("reports the open door once", async () => {
    expectTimes(
      (await days()).house.alertTimes("The front door is open"),
      times("Fri", "08:11"),
      2 * MINUTE_MS,
    );
  });
});
