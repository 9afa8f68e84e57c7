import { shellyButton, tasmotaButton, zigbeeButton } from "../equipment/buttons.ts";
import { FIRMWARES, type MqttHome } from "../home.ts";
import { Freezer } from "./freezer.ts";
import { Gestures } from "./gestures.ts";
import { Heater } from "./heater.ts";
import { Leak } from "./leak.ts";
import { NewPlug } from "./new-plug.ts";
import { shownState } from "./shown-state.ts";
import { Shutter } from "./shutter.ts";
import { sleepySensor } from "./sleepy-sensor.ts";
import type { Story } from "./story.ts";
import { Thermometer } from "./thermometer.ts";
import { Valve } from "./valve.ts";

/** Creates all stories, which put their devices into the home. */
export function furnish(home: MqttHome): readonly Story[] {
  const buttons = [tasmotaButton(home), zigbeeButton(home, home.bridge), shellyButton(home)];
  const stories = [
    ...FIRMWARES.flatMap((firmware) => [
      new Freezer(home, firmware),
      new NewPlug(home, firmware),
      new Heater(home, firmware),
      new Thermometer(home, firmware),
    ]),
    ...buttons.map((button) => new Gestures(home, button)),
    new Valve(home),
    sleepySensor(home),
    new Leak(home),
    new Shutter(home),
  ];
  return [...stories, ...home.plugs.map((plug) => shownState(home, plug))];
}
