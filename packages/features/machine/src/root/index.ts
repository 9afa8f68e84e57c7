import { defineRootActions, type RootClient, rootAction, unprivilegedAction } from "@pi-controller/hosts";
import * as z from "zod";
import { interfaceChangeSchema } from "../contract/interface-types.ts";
import { readInterfaces, setInterface } from "./interfaces.ts";
import { simulation } from "./simulation.ts";
import { protectSystem, systemProtection } from "./system-protection.ts";

export const machineActions = defineRootActions(
  {
    /** Whether the system partition is read-only. */
    systemProtection: unprivilegedAction(systemProtection),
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
  },
  { simulation },
);

export type MachineClient = RootClient<typeof machineActions>;
