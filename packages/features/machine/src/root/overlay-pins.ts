// The header pins that the common overlays take.
// Source: Linux for Raspberry Pi, arch/arm/boot/dts/overlays: the README, and the sources for pins that it leaves out.
import type { InterfaceName } from "../contract/interface-types.ts";

/** An overlay's parameters. One without a value is `on`. */
type OverlayParameters = ReadonlyMap<string, string>;

interface Wiring {
  readonly pins?: readonly number[];
  /** The parameters that name a pin, with their defaults. */
  readonly named?: Readonly<Record<string, number | undefined>>;
  /** The interface that it sets up or is attached to, and so does not conflict with. */
  readonly on?: InterfaceName;
}

const range = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, n) => first + n);
const optional = (...names: readonly string[]) => Object.fromEntries(names.map((name) => [name, undefined]));
const sound = (...more: readonly number[]): Wiring => ({ pins: [...range(18, 21), ...more] });
const onSpi = (pins: readonly number[], named = {}): Wiring => ({
  pins: [9, 10, 11, ...pins],
  named,
  on: "spi",
});
const selects = (...pins: readonly number[]) => Object.fromEntries(pins.map((pin, n) => [`cs${n}_pin`, pin]));

/** By a regular expression for the whole name. The first match counts. Chips on I2C take no pins: the kernel shows their bus. */
const WIRINGS: Readonly<Record<string, Wiring>> = {
  "vc4-f?kms-v3d.*|vc4-kms-dsi-(7inch|generic|ili.*|waveshare.*)|rpi-(backlight|ft5406|poe.*)|edt-ft5406": {},
  "(pi3-)?(disable-(bt|wifi)|miniuart-bt)|dwc2|nospi10|cma|mmc|sdhost|ramoops.*|upstream.*|vl805|pcie.*": {},
  "imx\\d+|ov\\d\\w+|arducam-.*|tc358743|gpio-no-.*|midi-uart\\d|ads1[01]15|mcp342x|pca953x|pcf857x|ssd1306":
    {},
  "i2c-(rtc|mux|fan|bcm2708|pwm-pca9685a)": {},
  // The PWM driver reports these pins itself, and they stay usable for PWM.
  "pwm|pwm-2chan|pwm1": {},

  "hifiberry-digi-pro": sound(5, 6),
  "hifiberry-amp100": sound(4, 17),
  "hifiberry-dacplushd|googlevoicehat-soundcard": sound(16),
  "allo-digione": sound(5, 6, 17),
  "allo-boss-dac-pcm512x-audio": sound(6),
  "rpi-digiampplus": sound(22),
  max98357a: { ...sound(), named: { "sdmode-pin": 4 } },
  "(hifiberry|iqaudio|justboom|allo|audioinjector|dionaudio|pifi)-.*|rpi-(dac.*|codeczero)|i2s-(master-)?dac":
    sound(),
  "wm8960-soundcard|adau7002-simple|fe-pi-audio|i-sabre-q2m|merus-amp|pisound|proto-codec|tc358743-audio":
    sound(),
  audremap: { pins: [12, 13] },

  "w1-gpio": { named: { gpiopin: 4 }, on: "1-wire" },
  "w1-gpio-pullup": { named: { gpiopin: 4, extpullup: 5 }, on: "1-wire" },
  "dht11|mcp23017|apds9960": { named: { gpiopin: 4 } },
  "gpio-fan": { named: { gpiopin: 12 } },
  "pps-gpio": { named: { gpiopin: 18 } },
  "gpio-poweroff": { named: { gpiopin: 26 } },
  "gpio-shutdown": { named: { gpio_pin: 3 } },
  "gpio-ir|gpio-ir-tx|pwm-ir-tx": { named: { gpio_pin: 18 } },
  "gpio-key": { named: { gpio: 3 } },
  "gpio-charger|pwm-gpio|pwm-pio": { named: { gpio: 4 } },
  "gpio-led": { named: { gpio: 19 } },
  "gpio-hog": { named: { gpio: 26 } },
  "(pi3-)?act-led": { named: optional("gpio") },
  "pwm-gpio-fan": { named: { fan_gpio: 18 } },
  "rotary-encoder": { named: { pin_a: 4, pin_b: 17 } },
  "i2c-gpio|i2c-rtc-gpio": { named: { i2c_gpio_sda: 23, i2c_gpio_scl: 24 } },
  "i2c-sensor": { named: optional("int_pin", "reset_pin") },
  "sc16is75[02]-i2c": { named: { int_pin: 24 } },
  "rpi-sense(-v2)?": { pins: [23] },
  goodix: { named: { interrupt: 4, reset: 17 } },
  "hd44780-lcd": {
    named: { pin_d4: 6, pin_d5: 13, pin_d6: 19, pin_d7: 26, pin_en: 21, pin_rs: 20, pin_bl: undefined },
  },
  sdio: { pins: range(22, 27) },
  vga666: { pins: range(2, 21) },
  dpi18: { pins: range(0, 21) },
  dpi24: { pins: range(0, 27) },

  "mcp2515-can0": onSpi([8], { interrupt: 25 }),
  "mcp2515-can1": onSpi([7], { interrupt: 25 }),
  "enc28j60|w5500": onSpi([8], { int_pin: 25 }),
  "pitft(28|35)-resistive": onSpi([7, 8, 24, 25]),
  piscreen: onSpi([7, 8, 17, 22, 24, 25]),
  gc9a01: onSpi([8, 18, 25, 27]),
  "adafruit18|adafruit-st7735r": onSpi([8], { dc_pin: 24, reset_pin: 25, led_pin: 18 }),
  "(sh1106|ssd13\\d\\d)-spi|sainsmart18": onSpi([8], { dc_pin: 24, reset_pin: 25 }),
  ads7846: onSpi([7], optional("penirq")),
  // A parameter such as `spi0-1` chooses the bus of these.
  "mcp2515|mcp251xfd": { named: { interrupt: 25, ...optional("rx_interrupt", "xceiver_enable") }, on: "spi" },
  fbtft: { named: optional("reset_pin", "dc_pin", "led_pin"), on: "spi" },
  "mipi-dbi-spi": { named: optional("reset-gpio", "dc-gpio", "backlight-gpio"), on: "spi" },
  "mcp3008|mcp3202|anyspi|maxtherm": { on: "spi" },

  "spi0-(\\d?)cs": onSpi([], selects(8, 7)),
  "spi1-\\dcs": { pins: [19, 20, 21], named: selects(18, 17, 16) },
  "spi2-\\dcs-pi5": { pins: [1, 2, 3], named: selects(0, 24) },
  "spi3-\\dcs-pi5|spi4-\\dcs": { pins: [5, 6, 7], named: selects(4, 25) },
  "spi3-\\dcs": { pins: [1, 2, 3], named: selects(0, 24) },
  "spi5-\\dcs": { pins: [13, 14, 15], named: selects(12, 26) },
  "spi6-\\dcs": { pins: [19, 20, 21], named: selects(18, 27) },
  i2c1: { pins: [2, 3], on: "i2c" },
  "i2c3-pi5": { pins: [6, 7] },
  "uart0-pi5": { pins: [14, 15], on: "uart" },
  "uart1-pi5": { pins: [0, 1] },
  "i2c2-pi5|uart2-pi5": { pins: [4, 5] },
  "uart3-pi5": { pins: [8, 9] },
  "uart4-pi5": { pins: [12, 13] },
  "uart[01]": { on: "uart" },
  "i2c0|uart2": { pins: [0, 1] },
  "i2c3|uart3": { pins: [4, 5] },
  "i2c4|uart4": { pins: [8, 9] },
  "i2c5|uart5": { pins: [12, 13] },
  i2c6: { pins: [22, 23] },
};

/** @returns undefined for an overlay that is not in the table */
export function wiringOf(
  name: string,
  parameters: OverlayParameters,
  isPi5: boolean,
): { readonly pins: readonly number[]; readonly on?: InterfaceName | undefined } | undefined {
  // A Pi 5 loads its own version of an overlay in place of the plain one. No other board loads those.
  if (name.endsWith("-pi5") && !isPi5) return { pins: [] };
  const plain = name.replace(/-pi5$/, "");
  const names = isPi5 ? [`${plain}-pi5`, plain] : [plain];
  const [, wiring] =
    Object.entries(WIRINGS).find(([key]) => names.some((each) => new RegExp(`^(${key})$`).test(each))) ?? [];
  if (wiring === undefined) return undefined;
  const flags = [...parameters].filter(([, value]) => !/^(off|no|false|0)$/i.test(value)).map(([key]) => key);
  const hasFlag = (pattern: RegExp) => flags.some((flag) => pattern.test(flag));
  const selectCount = Number(/^spi\d-(\d)cs$/.exec(plain)?.[1] ?? 3);
  const named = Object.entries(hasFlag(/^(noints|no-sdmode)$/) ? {} : (wiring.named ?? {}))
    .filter(([key]) => Number(/^cs(\d)_pin$/.exec(key)?.[1] ?? -1) < selectCount)
    .map(([key, usual]) => Number(parameters.get(key) ?? usual));
  let pins = wiring.pins ?? [];
  for (const flag of flags) {
    const [, first, last] = /^(?:pins|gpios)_(\d+)_(\d+)$/.exec(flag) ?? [];
    if (first !== undefined) pins = range(Number(first), Math.min(Number(last), Number(first) + 3));
    else if (flag === "pins_none") pins = [];
    else if (flag === "no_miso") pins = pins.filter((pin) => pin !== 9);
    else if (/^spi0-[01]\b/.test(flag)) pins = [...pins, 9, 10, 11, flag.startsWith("spi0-0") ? 8 : 7];
    else if (/^(auto_mute|unmute)_amp$/.test(flag)) pins = [...pins, 22];
  }
  // CTS and RTS follow a UART's other two pins.
  if (hasFlag(/^(ctsrts|rs485)$/)) pins = [...pins, ...pins.map((pin) => pin + 2)];
  return { pins: [...new Set([...pins, ...named])].filter(Number.isInteger), on: wiring.on };
}
