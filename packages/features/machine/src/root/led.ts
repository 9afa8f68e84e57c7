// Blinks the board's activity LED. Only root may write to it, and the kernel does the blinking.
import { type RootAccess, runChecked, type Simulation, succeeded } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";

/** `led0` is its name before Linux 6.1 on Raspberry Pi OS. Some boards have only the power LED. */
const LEDS = ["ACT", "led0", "PWR", "led1"].map((name) => `/sys/class/leds/${name}`);
const UNIT = "pi-controller-blink.service";
const SCRIPT_PATH = "/run/pi-controller-blink.sh";

/**
 * Takes the LED's folder and a number of seconds. It runs in a unit of its own, so the LED gets its settings back even if the
 * peer or the helper dies. Changing the trigger switches the LED off, and resets the files that the trigger adds.
 */
export const BLINK_SCRIPT = `#!/bin/sh
cd "$1" || exit 1
trigger=$(sed 's/.*\\[\\(.*\\)\\].*/\\1/' trigger) || exit 1
brightness=$(cat brightness)
settings=$(grep --with-filename --no-messages . delay_on delay_off invert device_name link rx tx pattern)
restore() {
  echo none >trigger
  if [ "$trigger" = none ]; then echo "$brightness" >brightness; else echo "$trigger" >trigger; fi
  echo "$settings" | while IFS=: read -r file value; do [ -z "$file" ] || echo "$value" >"$file"; done
}
trap restore EXIT
trap 'kill $! 2>/dev/null; exit' TERM
echo timer >trigger || exit 1
echo 150 >delay_on
echo 150 >delay_off
sleep "$2" &
wait
`;

/**
 * Replaces any blinking that is under way.
 *
 * @param seconds 0 only stops it
 * @throws MeshError FAILED_PRECONDITION if the machine has no such LED, or its kernel cannot blink it
 */
export async function blinkLed(access: RootAccess, seconds: number): Promise<void> {
  // This waits until the LED is restored. Otherwise the next script would take blinking for its usual state.
  await access.run("systemctl", ["stop", UNIT]);
  if (seconds === 0) return;
  const led = await findLed(access);
  await access.write(SCRIPT_PATH, BLINK_SCRIPT, 0o644);
  await runChecked(access, "systemd-run", [
    `--unit=${UNIT}`,
    "--collect",
    "--",
    "/bin/sh",
    SCRIPT_PATH,
    led,
    String(seconds),
  ]);
}

async function findLed(access: RootAccess): Promise<string> {
  for (const led of LEDS) {
    const triggers = await access.read(`${led}/trigger`);
    if (triggers === undefined) continue;
    // Debian's own kernels have this trigger as a module. The helper may not load one, but systemd may.
    if (!hasTimer(triggers)) await access.run("systemctl", ["start", "modprobe@ledtrig_timer.service"]);
    if (hasTimer(await access.read(`${led}/trigger`))) return led;
    throw new MeshError(
      "FAILED_PRECONDITION",
      "This machine's kernel cannot blink an LED: it lacks ledtrig-timer",
    );
  }
  throw new MeshError("FAILED_PRECONDITION", "That node has no activity LED in /sys/class/leds");
}

function hasTimer(triggers = ""): boolean {
  return /\btimer\b/.test(triggers);
}

/** Whether the LED is being blinked. */
export async function isBlinking(access: Pick<RootAccess, "run">): Promise<boolean> {
  return (await access.run("systemctl", ["is-active", UNIT])).exitCode === 0;
}

/** Holds the time at which a simulated machine stops blinking, on its monotonic clock. */
const SIMULATED_END = "/run/pi-controller-blink.end";

export const ledSimulation: Required<Pick<Simulation, "boot" | "programs">> = {
  async boot({ files }) {
    await files.remove(SIMULATED_END);
    if (!(await files.exists(`${LEDS[0]}/trigger`)))
      await files.write(`${LEDS[0]}/trigger`, "none timer [mmc0]\n", 0o644);
  },
  programs: {
    async [`systemd-run --unit=${UNIT}`](args, { clock, files }) {
      await files.write(SIMULATED_END, String(clock.monotonic() + Number(args.at(-1)) * 1_000), 0o644);
      return succeeded();
    },
    async [`systemctl stop ${UNIT}`](_args, { files }) {
      await files.remove(SIMULATED_END);
      return succeeded();
    },
    async [`systemctl is-active ${UNIT}`](_args, { clock, files }) {
      const isActive = clock.monotonic() < Number((await files.read(SIMULATED_END)) ?? Number.NaN);
      return { ...succeeded(), exitCode: isActive ? 0 : 3 };
    },
  },
};
