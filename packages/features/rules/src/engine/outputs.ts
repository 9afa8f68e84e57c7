import { sleepUntilWoken } from "@pi-controller/runtime";
import type { ActionOf } from "../contract/index.ts";
import type { RulesComponents } from "../ports.ts";

/** After a restart, a rule can fire before its outputs have their pins. */
const READY_WITHIN_MS = 30_000;

/**
 * Sets an output of this node in a rule's name. An output that is ready gets the command in the same turn of the event loop.
 *
 * @param signal drops a command that is still waiting for its output
 * @throws as `DeviceDirectory.operate`; the signal's reason
 */
export async function setOutput(
  { clock, devices }: Pick<RulesComponents, "clock" | "devices">,
  rule: string,
  { device, ...command }: Omit<ActionOf<"set">, "type">,
  signal?: AbortSignal,
): Promise<void> {
  if (devices.stateOf(device).status === "unknown") {
    const observe = (wake: () => void) =>
      devices.watch([device], (_name, { status }) => void (status !== "unknown" && wake()));
    await sleepUntilWoken(clock, READY_WITHIN_MS, observe, signal);
  }
  await devices.operate(
    device,
    { value: command.value, forSeconds: command.forSeconds },
    { type: "rule", name: rule },
  );
}
