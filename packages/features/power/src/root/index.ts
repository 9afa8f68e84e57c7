import { defineRootActions, rootAction, runChecked, type Simulation, succeeded } from "@pi-controller/hosts";

const BOOT_ID = "/proc/sys/kernel/random/boot_id";

/** Leaves the peer time to record its step, and the last node time to end the operation, before the machine goes off. */
const DELAY_SECONDS = 10;
const DELAY = `--on-active=${DELAY_SECONDS}s`;

const simulation: Simulation = {
  programs: {
    [`systemd-run ${DELAY}`]: (_args, machine) => {
      machine.clock.setTimer(() => machine.powerOff(), DELAY_SECONDS * 1_000);
      return succeeded();
    },
  },
};

export const powerActions = defineRootActions(
  {
    /**
     * The random id of the current boot; null if there is none. The helper reads it because in a container, the peer's sandbox
     * shows the host's id. That one survives a restart, so the restart would be repeated for ever.
     */
    bootId: rootAction({
      effect: "read",
      run: async (access) => (await access.read(BOOT_ID))?.trim() ?? null,
    }),

    /** Schedules the shutdown and returns. The timer is transient, so it cannot fire in a later boot. */
    powerOff: rootAction({
      effect: "write",
      async run(access) {
        const timer = [DELAY, "--timer-property=AccuracySec=1s", "--collect"];
        await runChecked(access, "systemd-run", [...timer, "--", "systemctl", "poweroff"]);
      },
    }),
  },
  { simulation },
);
