import { parsePin } from "@pi-controller/hardware";
import type { TakenPin, TestPins } from "@pi-controller/machine/doctor";
import type { GpioMode } from "@pi-controller/pins/contract";
import {
  getReservation,
  releasePin,
  reservePin,
  showPins,
  watchPins,
  writePin,
} from "@pi-controller/pins/contract";
import type { CallContext, Procedures } from "@pi-controller/procedures";
import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";

/** Frees the pins if the test is interrupted. */
const LEASE_MS = 15_000;

/**
 * The pins for a jumper test in a running peer. It reserves them like any other user, so rights, other reservations and emergency
 * stops all apply.
 *
 * @throws MeshError FAILED_PRECONDITION if the node has no usable GPIO
 */
export async function reservedPins(
  { calls, clock }: { readonly calls: Pick<Procedures, "call">; readonly clock: Clock },
  node: NodeId,
  caller: CallContext,
): Promise<TestPins> {
  // The test reserves a pin in the same mode several times, which must not be taken for one repeated request.
  const context = { ...caller, idempotencyKey: undefined };
  const { header, problem, pwm } = await calls.call(showPins, { id: node }, context);
  if (problem !== null) throw new MeshError("FAILED_PRECONDITION", problem);

  async function take(pin: number, mode: GpioMode): Promise<TakenPin> {
    const request = { node, resource: `GPIO${pin}`, mode, purpose: "Jumper test", ttlMs: LEASE_MS };
    const { cursor } = await calls.call(watchPins, { node, waitMs: 0 }, context);
    const reservation = await calls.call(reservePin, request, context);
    // Only a reservation that waits in line has no token.
    const { id } = reservation;
    const token = reservation.token ?? "";
    return {
      async read() {
        const level = (await calls.call(getReservation, { id }, context)).observed.value?.level;
        if (!level) throw new MeshError("UNAVAILABLE", `GPIO${pin} cannot be read`);
        return level;
      },
      write: async (level) => {
        await calls.call(writePin, { id, token, value: { level } }, context);
      },
      async edges() {
        const { changes } = await calls.call(watchPins, { node, id, cursor, waitMs: 0 }, context);
        return changes.flatMap(({ kernelTimestampNs, level }) =>
          level === null || kernelTimestampNs === null
            ? []
            : [{ level, timestampNs: BigInt(kernelTimestampNs) }],
        );
      },
      release: async () => {
        await calls.call(releasePin, { id, token }, context);
      },
    };
  }

  return {
    parse: (text) => parsePin(text, { places: header }),
    isPwmOnly: (pin) => pwm.some(({ gpio, fixedFunction }) => gpio === pin && fixedFunction === true),
    take,
    sleep: (durationMs) => sleep(clock, durationMs),
  };
}
