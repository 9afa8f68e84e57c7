import { abortable, type Clock, sleep } from "@pi-controller/runtime";
import type { HandOver } from "../../hand-over.ts";
import type { DeviceRecord } from "../../records.ts";
import { readOutput } from "../output/snapshot.ts";
import { isOn } from "../signals.ts";

interface Components {
  readonly clock: Clock;
  readonly handOver: HandOver;
}

/**
 * Waits until the output guard has ended a pulse that the previous peer began.
 *
 * @throws the signal's reason
 */
export async function waitForInheritedPulse(
  { clock, handOver }: Components,
  { id, settings: { pulseMs = 0 } }: DeviceRecord,
  signal: AbortSignal,
): Promise<void> {
  await abortable(handOver.settled(), signal);
  const snapshot = handOver.keptPin(id);
  const position = snapshot && readOutput(snapshot)?.position;
  if (position === undefined || !isOn(position)) return;
  const leftMs = Math.ceil(position.onSinceMs + pulseMs - clock.monotonic());
  if (leftMs > 0) await sleep(clock, leftMs, signal);
}
