import { join } from "node:path";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { deviceQueue } from "../device-queue.ts";
import type { SafeAction } from "../guard/output-guard.ts";
import { writeToFile } from "../guard/safe-actions.ts";
import type { PwmPin } from "../header/header.ts";
import { interfaceSwitch } from "../interface-switch.ts";
import { pinsOfNode } from "../linux/device-tree.ts";
import { FileTree } from "../linux/file-tree.ts";
import type { PwmDriver, PwmOutput, PwmSetting } from "./pwm-driver.ts";
import { allEnded, hardwareOutputs, PwmClaims } from "./pwm-rules.ts";
import { openChannel, type SysfsChannel, settingOf, stateOf } from "./sysfs-channel.ts";

export interface SysfsPwmOptions {
  /** The pins of the header that have PWM. */
  readonly pins: readonly PwmPin[];
  /** Controller name on a non-Pi machine, such as `pwmchip0`. Defaults to the header's controller. */
  readonly chip?: string;
  /** File system root; `/` except in tests. */
  readonly root?: string;
}

/**
 * The advertised range. Both controller types have a 32-bit clock divider. The RP1's clock is 50 MHz (rp1.dtsi), and
 * the BCM2835's is set by the overlay (100 MHz by default). At 5 MHz, ten duty cycle steps remain.
 */
const RANGE = { minFrequencyHz: 0.1, maxFrequencyHz: 5_000_000 };

export interface SysfsPwm extends PwmDriver {
  /** How the guard gives a running signal the duty cycle of `safe`; undefined if the pin has no channel. */
  safeAction(line: number, safe: PwmSetting): SafeAction | undefined;
}

/** Hardware PWM through the kernel's sysfs interface. */
export function sysfsPwm(components: { readonly clock: Clock }, options: SysfsPwmOptions): SysfsPwm {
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
    /** Finds the controller. If it is disabled, there are no outputs and `set` explains how to enable it. */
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

    safeAction(line, safe) {
      const output = outputs.find((each) => each.line === line);
      if (output === undefined) return undefined;
      const { dutyNs } = stateOf(safe);
      return {
        kind: "pin",
        text: writeToFile(`${folder}/pwm${channelNumber(output)}/duty_cycle`, String(dutyNs)),
      };
    },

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
          // The signal never started, so `end` will not release the channel. Release it here.
          await channel.close();
          throw error;
        }
      });
    },

    async end(line, leave = "off") {
      await queue.run(async () => {
        if (claims.held(line) === undefined) return;
        // Without a close, the kernel keeps the signal running until the channel is set again.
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
    `PWM is turned off for the header: ${interfaceSwitch("pwm")}, or add dtoverlay=pwm-2chan to config.txt. Then restart`,
    { manual: "guides/interfaces" },
  );
}

export interface HeaderPwmChip {
  /** Such as `pwmchip0`. */
  readonly name: string;
  readonly channels: number;
  /**
   * The pins routed to the controller by `dtoverlay=pwm` or `pwm-2chan`; undefined if the device tree does not list
   * them. Other pins carry no signal, whatever is written to the channel.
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
 * Finds the header's PWM controller, whose number depends on the kernel's probe order.
 *
 * @param chip controller name on a non-Pi machine; empty to match by bus address
 * @returns undefined if it is disabled
 */
export async function findHeaderPwmChip(files: FileTree, chip: string): Promise<HeaderPwmChip | undefined> {
  for (const name of await files.list(CLASS)) {
    if (!name.startsWith("pwmchip") || !(await isTheOne(files, name, chip))) continue;
    const channels = (await files.number(`${CLASS}/${name}/npwm`)) ?? 0;
    return { name, channels, connected: await pinsOfNode(files, `${CLASS}/${name}/device/of_node`) };
  }
  return undefined;
}

/** The controller's index for a header channel: `pwm2` is 2. */
export function channelNumber({ channel }: Pick<PwmPin, "channel">): number {
  return Number(/\d+$/.exec(channel)?.[0] ?? Number.NaN);
}

async function isTheOne(files: FileTree, name: string, chip: string): Promise<boolean> {
  if (chip !== "") return name === chip;
  const device = await files.resolve(`${CLASS}/${name}/device`);
  return device !== undefined && HEADER_DEVICE.test(device);
}
