// The usual wiring of the devices that examples take for granted.
export const [RELAY, SECOND_RELAY, THIRD_RELAY, INPUT] = [17, 22, 27, 5];
export const [OPEN_RELAY, CLOSE_RELAY] = [23, 24];

export const THERMOMETER = "kind: sensor, chip: bme280, interval: 5s";
export const DOOR = `kind: contact, class: door, gpio: ${INPUT}`;
export const BUTTON = `kind: button, gpio: ${INPUT}`;
export const SHUTTER = `kind: cover, class: shutter, openGpio: ${OPEN_RELAY}, closeGpio: ${CLOSE_RELAY}, travel: 20s`;

export function relay(deviceClass: string, gpio = RELAY): string {
  return `kind: switch, class: ${deviceClass}, gpio: ${gpio}`;
}
