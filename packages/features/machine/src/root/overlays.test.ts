import { expect, it } from "vitest";
import { readOverlays } from "./overlays.ts";

const [PI_4, PI_5] = ["Raspberry Pi 4 Model B Rev 1.4", "Raspberry Pi 5 Model B Rev 1.0"];
const I2S = [18, 19, 20, 21];

function overlaysOf(text: string, model = PI_4, others: Readonly<Record<string, string>> = {}) {
  const files = new Map([["/proc/device-tree/model", model]]);
  for (const [name, content] of Object.entries({ "config.txt": text, ...others }))
    files.set(`/boot/firmware/${name}`, content);
  return readOverlays({ read: async (path) => files.get(path) });
}

async function pinsOf(text: string, model?: string) {
  const pins = (await overlaysOf(text, model)).flatMap((overlay) => overlay.pins ?? Number.NaN);
  return pins.toSorted((one, other) => one - other);
}

it.each([
  ["hifiberry-dacplus", I2S],
  ["hifiberry-digi-pro", [5, 6, ...I2S]],
  ["iqaudio-dacplus,unmute_amp", [...I2S, 22]],
  ["max98357a", [4, ...I2S]],
  ["max98357a,no-sdmode", I2S],
  ["audremap", [12, 13]],
  ["audremap,pins_18_19", [18, 19]],
  ["audremap,pins_18_19=off", [12, 13]],
  ["audremap,pins_none", []],
  ["gpio-shutdown", [3]],
  ["gpio-fan:gpiopin=0x0e,temp=60000", [14]],
  ["mcp23017,noints", []],
  ["i2c-sensor,bme280", []],
  ["i2c-gpio,i2c_gpio_sda=5", [5, 24]],
  ["i2c5,pins_10_11", [10, 11]],
  ["uart3,ctsrts", [4, 5, 6, 7]],
  ["spi0-1cs,no_miso", [8, 10, 11]],
  ["spi1-2cs,cs0_pin=5", [5, 17, 19, 20, 21]],
  ["mcp2515-can1,interrupt=24", [7, 9, 10, 11, 24]],
  ["mcp3008,spi0-0-present", [8, 9, 10, 11]],
  ["sdio,bus_width=1,gpios_22_25", [22, 23, 24, 25]],
  ["pwm-2chan", []],
  ["vc4-kms-v3d,cma-256", []],
  ["uart2-pi5", []],
])("knows the pins of %s on a Pi 4", async (overlay, pins) => {
  expect(await pinsOf(`dtoverlay=${overlay}`)).toEqual(pins);
});

it.each([
  ["uart2-pi5", [4, 5]],
  ["spi3-1cs", [4, 5, 6, 7]],
  ["w1-gpio-pi5,gpiopin=17", [17]],
  ["i2c3-pi5,pins_22_23", [22, 23]],
])("knows the pins of %s on a Pi 5", async (overlay, pins) => {
  expect(await pinsOf(`dtoverlay=${overlay}`, PI_5)).toEqual(pins);
});

it.each([
  ["dtoverlay=gpio-ir\n# receiver\ndtparam=gpio_pin=17", [17]],
  ["dtoverlay=gpio-ir\ndtoverlay=\ndtparam=gpio_pin=17", [18]],
  ["dtoverlay=gpio-ir\ndtoverlay=gpio-shutdown\ndtparam=gpio_pin=17", [17, 18]],
  ["dtoverlay=gpio-ir\n[pi5]\ndtparam=gpio_pin=17", [18]],
  ["[pi5]\ndtoverlay=gpio-ir\n[pi4]\ndtoverlay=gpio-fan", [12]],
  ["[none]\ndtoverlay=gpio-ir\n[all]\ndtoverlay=gpio-fan", [12]],
  ["#dtoverlay=gpio-ir", []],
])("follows the scopes and filters of %j", async (text, pins) => {
  expect(await pinsOf(text)).toEqual(pins);
});

it.each([
  ["Windows line ends", "[pi4]\r\ndtoverlay=gpio-ir,gpio_pin=17\r\n"],
  ["old Mac line ends", "[pi4]\rdtoverlay=gpio-ir,gpio_pin=17\r"],
  ["a byte order mark", "\ufeff[pi4]\ndtoverlay=gpio-ir,gpio_pin=17"],
  ["spaces and a comment", "\n\tdtoverlay = gpio-ir, gpio_pin = 17  # remote \n"],
  ["UTF-16", Buffer.from("\ufeff[pi4]\r\ndtoverlay=gpio-ir,gpio_pin=17\r\n", "utf16le").toString()],
])("reads a file with %s", async (_what, text) => {
  expect(await overlaysOf(text)).toMatchObject([
    { pins: [17], source: expect.stringContaining("line 2 of") },
  ]);
});

it("names the line in a file that another included file includes", async () => {
  const others = { "a.txt": "include b.txt\r\n", "b.txt": "\ndtoverlay=gpio-fan\n" };
  expect(await overlaysOf("include a.txt\ninclude missing.txt", PI_4, others)).toMatchObject([
    { source: '"dtoverlay=gpio-fan" in line 2 of /boot/firmware/b.txt', pins: [12] },
  ]);
});

it("comes to an end in a file that includes itself", async () => {
  expect(await overlaysOf("include config.txt")).toEqual([]);
});

it.each(["dtoverlay=my-board", "[gpio4=1]\ndtoverlay=gpio-fan"])(
  "does not guess the pins of %j",
  async (text) => {
    expect((await overlaysOf(text)).map(({ pins }) => pins)).toEqual([undefined]);
  },
);
