import { join } from "node:path";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { deviceQueue } from "../device-queue.ts";
import type { PwmPin } from "../header/header.ts";
import { interfaceSwitch } from "../interface-switch.ts";
import { pinsOfNode } from "../linux/device-tree.ts";
import { FileTree } from "../linux/file-tree.ts";
import type { PwmDriver, PwmOutput } from "./pwm-driver.ts";
import { allEnded, hardwareOutputs, PwmClaims } from "./pwm-rules.ts";
import { openChannel, type SysfsChannel, settingOf, stateOf } from "./sysfs-channel.ts";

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
const RANGE = { minFrequencyHz: 0.1, maxFrequencyHz: 5_000_000 };

/** PWM by the hardware of the board, through the kernel's sysfs interface. */
export function sysfsPwm(components: { readonly clock: Clock }, options: SysfsPwmOptions): PwmDriver {
  const queue = deviceQueue();
  const channels = new Map<number, SysfsChannel>();
  const claims = new PwmClaims();
  let outputs: readonly PwmOutput[] = [];
  let folder = "";

  async function close(line: number): Promise<void> {
    await channels.get(line)?.close();
    channels.delete(line);
  }

  return {
    name: "sysfs-pwm",
    /** Finds the controller. One that is off is no error: there are no outputs then, and `set` says how to turn it on. */
    async start() {
      const { pins, chip: wanted = "", root = "/" } = options;
      const chip = await findHeaderPwmChip(new FileTree(root), wanted);
      if (chip === undefined) {
        outputs = [];
        claims.stop(pwmOff);
        return;
      }
      folder = join(root, "sys/class/pwm", chip.name);
      const usable = pins.filter(
        (pin) => channelNumber(pin) < chip.channels && (chip.connected?.has(pin.gpio) ?? true),
      );
      outputs = hardwareOutputs(usable, RANGE, true);
      claims.start(outputs);
    },

    async stop() {
      await queue.run(async () => {
        await allEnded(claims.stop().map(({ line }) => close(line)));
      });
    },

    outputs: () => outputs,

    async set(line, method, setting) {
      return queue.run(async () => {
        const output = claims.check(line, method, setting);
        const held = channels.get(line);
        if (held !== undefined) return settingOf(await held.apply(stateOf(setting)));
        const channel = await openChannel(components, { chip: folder, number: channelNumber(output) });
        try {
          const became = await channel.apply(stateOf(setting));
          channels.set(line, channel);
          claims.hold(output);
          return settingOf(became);
        } catch (error) {
          // What never began has nothing to end: it must not keep the channel from others.
          await channel.close();
          throw error;
        }
      });
    },

    async end(line, leave = "off") {
      await queue.run(async () => {
        if (claims.held(line) === undefined) return;
        // What is not closed goes on in the kernel, until somebody sets the channel again.
        if (leave === "as-is") channels.delete(line);
        else await close(line);
        claims.release(line);
      });
    },
  };
}

function pwmOff(): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    `The PWM of the header is off: ${interfaceSwitch("pwm")}, or add dtoverlay=pwm-2chan to config.txt. Then restart`,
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
