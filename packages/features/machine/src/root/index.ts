import { bootLevelSchema } from "@pi-controller/hardware/schemas";
import {
  defineRootActions,
  type RootClient,
  rootAction,
  TWO_SYSTEMS,
  unprivilegedAction,
} from "@pi-controller/hosts";
import * as z from "zod";
import { interfaceChangeSchema } from "../contract/interface-types.ts";
import { readBootLevels, writeBootLevels } from "./boot-levels.ts";
import { readInterfaces, setInterface } from "./interfaces.ts";
import { blinkLed, isBlinking } from "./led.ts";
import { readOverlays } from "./overlays.ts";
import { simulation } from "./simulation.ts";
import { protectSystem, systemProtection } from "./system-protection.ts";

/** Higher numbers are wired to parts of the board, such as its SD card. */
const LAST_HEADER_GPIO = 27;
const MAX_BLINK_SECONDS = 600;

export const machineActions = defineRootActions(
  {
    /** Whether the system partition is read-only. */
    systemProtection: unprivilegedAction(systemProtection),
    /** Whether the card has partitions for a second system. */
    hasSecondSystem: unprivilegedAction((access) => access.exists(TWO_SYSTEMS)),
    /**
     * Makes the system partition read-only, or writable again, from the next boot on.
     *
     * @throws MeshError FAILED_PRECONDITION with the reason why that is not possible
     */
    protectSystem: rootAction({
      effect: "write",
      input: z.boolean(),
      inputName: "system protection setting",
      run: protectSystem,
    }),
    /** The state of the GPIO header's interfaces; empty on a machine without a config.txt. */
    interfaces: unprivilegedAction(readInterfaces),
    /** The overlays that config.txt loads, with their pins. */
    overlays: unprivilegedAction(readOverlays),
    /**
     * Turns an interface on or off in config.txt, which takes effect at the next boot.
     *
     * @throws MeshError FAILED_PRECONDITION with the reason why it cannot be changed
     */
    setInterface: rootAction({
      effect: "write",
      input: interfaceChangeSchema,
      inputName: "interface",
      run: setInterface,
    }),
    /** The levels to which the firmware drives outputs at boot. */
    bootLevels: unprivilegedAction(readBootLevels),
    /** Replaces the boot levels. @throws MeshError FAILED_PRECONDITION without a writable config.txt in UTF-8 */
    writeBootLevels: rootAction({
      effect: "write",
      // A change of a device must not wait for a long action, such as installing K3s.
      concurrent: true,
      input: z
        .array(bootLevelSchema.extend({ gpio: z.int().min(0).max(LAST_HEADER_GPIO) }))
        .max(LAST_HEADER_GPIO + 1),
      inputName: "boot levels",
      summarize: (levels) => levels.map(({ gpio, level }) => `GPIO${gpio}=${level}`).join(" "),
      run: writeBootLevels,
    }),
    /** Blinks the activity LED for some seconds, and returns at once. @throws MeshError FAILED_PRECONDITION without one */
    blinkLed: rootAction({
      effect: "write",
      input: z.int().min(0).max(MAX_BLINK_SECONDS),
      inputName: "number of seconds",
      summarize: (seconds) => `${seconds} s`,
      run: blinkLed,
    }),
    isBlinking: rootAction({ effect: "read", run: isBlinking }),
  },
  {
    simulation,
    // The devices are gone, and the machine's next use may have other wiring.
    async cleanUp(root, logger) {
      if ((await root.bootLevels()).levels.length === 0) return;
      await root.writeBootLevels([]);
      logger.warn({}, "Removed the boot levels from config.txt because this machine has left its mesh");
    },
  },
);

export type MachineClient = RootClient<typeof machineActions>;
