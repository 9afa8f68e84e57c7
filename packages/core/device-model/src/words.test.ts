import { expect, it } from "vitest";
import { channelLabel, titleOf } from "./words.ts";

it.each([
  ["cpu", "CPU"],
  ["cpu_temperature", "CPU temperature"],
  ["soil_moisture", "soil moisture"],
])("labels the channel %s as %s", (name, label) => {
  expect(channelLabel({ name })).toBe(label);
});

it.each([
  ["pi-b-desk-lamp", "pi-b", "Pi-b desk lamp"],
  ["garage-door", "garage", "Garage door"],
  ["pi-bench-lamp", "pi-b", "Pi bench lamp"],
])("shows the device %s on the node %s as %s", (name, nodeName, title) => {
  const device = { name, nodeName };
  expect(titleOf(device)).toBe(title);
});
