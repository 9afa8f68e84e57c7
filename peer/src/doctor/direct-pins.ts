import { idleInput, type PinHardware, parsePin } from "@pi-controller/hardware";
import type { TakenPin, TestPins, TimedEdge } from "@pi-controller/machine/doctor";
import { boardRules } from "@pi-controller/pins";
import type { GpioMode } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";

/**
 * The pins for a jumper test while no peer owns them. Pins of buses and of the board itself are refused, as for a reservation.
 *
 * @param hardware started
 * @throws MeshError FAILED_PRECONDITION if the machine has no usable GPIO
 */
export function directPins(hardware: PinHardware, sleep: TestPins["sleep"]): TestPins {
  if (hardware.problem !== null) throw new MeshError("FAILED_PRECONDITION", hardware.problem);
  const { gpio, pwm } = hardware;
  const rules = boardRules(hardware);
  const isPwmOnly = (pin: number) =>
    pwm.outputs().some(({ line, fixedFunction }) => line === pin && fixedFunction);

  async function configure(line: number, mode: GpioMode): Promise<void> {
    rules.claims(`GPIO${line}`, mode);
    if (mode.kind === "pwm") await pwm.set(line, mode.method === "hardware" ? "hardware" : "software", mode);
    if (mode.kind === "input") await gpio.configure(new Map([[line, { ...mode, direction: "input" }]]));
    if (mode.kind === "output") {
      await gpio.configure(new Map([[line, { ...mode, direction: "output", level: mode.initial }]]));
    }
  }

  async function take(line: number, mode: GpioMode): Promise<TakenPin> {
    await configure(line, mode);
    const edges: TimedEdge[] = [];
    const unsubscribe = gpio.observe((all) => edges.push(...all.filter((edge) => edge.line === line)));
    return {
      read: async () => (await gpio.read([line]))[0] ?? "low",
      write: (level) => gpio.write([{ line, level }]),
      edges: async () => [...edges],
      async release() {
        unsubscribe();
        if (mode.kind === "pwm") await pwm.end(line);
        if (isPwmOnly(line)) return;
        // Software PWM has released the line, and left it as an output.
        await gpio.configure(new Map([[line, idleInput]]));
        await gpio.release(line, "input");
      },
    };
  }

  return { parse: (text) => parsePin(text, hardware.header), isPwmOnly, take, sleep };
}
