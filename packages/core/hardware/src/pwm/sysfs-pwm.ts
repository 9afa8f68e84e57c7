import { join } from "node:path";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { deviceQueue } from "../device-queue.ts";
import type { PwmPin } from "../header/header.ts";
import { pinsOfNode } from "../linux/device-tree.ts";
import { FileTree } from "../linux/file-tree.ts";
import type { PwmDriver, PwmOutput, PwmSetting } from "./pwm-driver.ts";
import { allEnded, PwmClaims } from "./pwm-rules.ts";
import { SysfsChannel, settingOf, stateOf } from "./sysfs-channel.ts";

export interface SysfsPwmComponents {
  readonly clock: Clock;
}

export interface SysfsPwmOptions {
  /** The pins of the header that have PWM. */
  readonly pins: readonly PwmPin[];
  /** Name of the controller on a machine that is no Raspberry Pi, as `pwmchip0`; left out: that of the header. */
  readonly chip?: string;
  /** Where the files of the machine begin; `/` unless a test says otherwise. */
  readonly root?: string;
}

/**
 * The range that is told. Both kinds of controller divide a clock by 32 bits: that of the RP1 has 50 MHz (rp1.dtsi),
 * that of the BCM2835 what the overlay sets, 100 MHz by itself; at 5 MHz ten steps of a duty cycle are left.
 */
const MIN_FREQUENCY_HZ = 0.1;
const MAX_FREQUENCY_HZ = 5_000_000;

/** PWM by the hardware of the board, through the kernel's sysfs interface. */
export function sysfsPwm(components: SysfsPwmComponents, options: SysfsPwmOptions): PwmDriver {
  return new SysfsPwm(components, options);
}

class SysfsPwm implements PwmDriver {
  readonly name = "sysfs-pwm";
  readonly #components: SysfsPwmComponents;
  readonly #options: SysfsPwmOptions;
  readonly #queue = deviceQueue();
  readonly #channels = new Map<number, SysfsChannel>();
  readonly #claims = new PwmClaims();
  #outputs: readonly PwmOutput[] = [];
  #folder = "";

  constructor(components: SysfsPwmComponents, options: SysfsPwmOptions) {
    this.#components = components;
    this.#options = options;
  }

  /** Finds the controller. One that is off is no error: there are no outputs then, and `set` says how to turn it on. */
  async start(): Promise<void> {
    const { pins, chip: wanted = "", root = "/" } = this.#options;
    const chip = await findHeaderPwmChip(new FileTree(root), wanted);
    if (chip === undefined) {
      this.#outputs = [];
      this.#claims.stop(pwmOff);
      return;
    }
    this.#folder = join(root, "sys/class/pwm", chip.name);
    this.#outputs = pins
      .filter((pin) => channelNumber(pin) < chip.channels && (chip.connected?.has(pin.gpio) ?? true))
      .map(({ gpio, channel }) => ({
        line: gpio,
        method: "hardware",
        channel,
        minFrequencyHz: MIN_FREQUENCY_HZ,
        maxFrequencyHz: MAX_FREQUENCY_HZ,
        fixedFunction: true,
      }));
    this.#claims.start(this.#outputs);
  }

  async stop(): Promise<void> {
    await this.#queue.run(async () => {
      await allEnded(this.#claims.stop().map(({ line }) => this.#close(line)));
    });
  }

  outputs(): readonly PwmOutput[] {
    return this.#outputs;
  }

  async set(line: number, method: PwmOutput["method"], setting: PwmSetting): Promise<PwmSetting> {
    return this.#queue.run(async () => {
      const output = this.#claims.check(line, method, setting);
      const held = this.#channels.get(line);
      if (held !== undefined) return settingOf(await held.apply(stateOf(setting)));
      const channel = this.#channelOf(output);
      await channel.open();
      try {
        const became = await channel.apply(stateOf(setting));
        this.#channels.set(line, channel);
        this.#claims.hold(output);
        return settingOf(became);
      } catch (error) {
        // What never began has nothing to end: it must not keep the channel from others.
        await channel.close();
        throw error;
      }
    });
  }

  async end(line: number, leave: "off" | "as-is" = "off"): Promise<void> {
    await this.#queue.run(async () => {
      if (this.#claims.held(line) === undefined) return;
      // What is not closed goes on in the kernel, until somebody sets the channel again.
      if (leave === "as-is") this.#channels.delete(line);
      else await this.#close(line);
      this.#claims.release(line);
    });
  }

  async #close(line: number): Promise<void> {
    await this.#channels.get(line)?.close();
    this.#channels.delete(line);
  }

  #channelOf(output: PwmOutput): SysfsChannel {
    return new SysfsChannel(this.#components, { chip: this.#folder, number: channelNumber(output) });
  }
}

function pwmOff(): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    "The PWM of the header is off: add dtoverlay=pwm-2chan to config.txt and restart (see firmware-notes)",
  );
}

export interface HeaderPwmChip {
  /** As `pwmchip0`. */
  readonly name: string;
  readonly channels: number;
  /**
   * Pins that lead to it as the board is set up now, by `dtoverlay=pwm` or `pwm-2chan`; undefined where the device tree
   * does not say. Another one carries no signal, whatever is written to the channel.
   */
  readonly connected: ReadonlySet<number> | undefined;
}

/**
 * Platform devices of the controllers that carry the header's PWM, by their bus address. A Pi 4 has a second one for
 * its audio jack (`fe20c800.pwm`), a Pi 5 one for its fan (`1f0009c000.pwm`).
 * Source: Raspberry Pi's Linux, arch/arm/boot/dts/broadcom/bcm283x.dtsi and bcm2711.dtsi (`pwm: pwm@7e20c000`),
 * arch/arm64/boot/dts/broadcom/rp1.dtsi (`rp1_pwm0: pwm@98000`).
 */
const HEADER_DEVICE = /(?:^|\/)(?:(?:fe|3f|20|7e)20c000|1f00098000)\.pwm$/;

const CLASS = "sys/class/pwm";

/**
 * Finds the controller of the header. Its number depends on which one the kernel saw first.
 *
 * @param chip name of the one to take on a machine that is no Raspberry Pi; empty: by its place on the bus
 * @returns undefined when it is off
 */
export async function findHeaderPwmChip(files: FileTree, chip: string): Promise<HeaderPwmChip | undefined> {
  for (const name of await files.list(CLASS)) {
    if (!name.startsWith("pwmchip") || !(await isTheOne(files, name, chip))) continue;
    const channels = (await files.number(`${CLASS}/${name}/npwm`)) ?? 0;
    return { name, channels, connected: await pinsOfNode(files, `${CLASS}/${name}/device/of_node`) };
  }
  return undefined;
}

/** Which of a controller's channels a channel of the header is: `pwm2` is number 2. */
export function channelNumber({ channel }: Pick<PwmPin, "channel">): number {
  return Number(/\d+$/.exec(channel)?.[0] ?? Number.NaN);
}

async function isTheOne(files: FileTree, name: string, chip: string): Promise<boolean> {
  if (chip !== "") return name === chip;
  const device = await files.resolve(`${CLASS}/${name}/device`);
  return device !== undefined && HEADER_DEVICE.test(device);
}
