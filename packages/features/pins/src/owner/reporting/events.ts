import { LogLimiter, RateLimiter } from "@pi-controller/runtime";
import type { GpioEventData, GpioEvents, PinOwnerComponents } from "../components.ts";
import type { Reservation } from "../reservation.ts";

export function eventDataOf({ record }: Reservation): GpioEventData["gpio.reservation.granted"] {
  const { id, resource, namespace, name, holder } = record;
  return { reservation: id, resource, namespace, name: name ?? null, holder: holder.userName };
}

/**
 * Of one tenant: more than people follow, and so little that a program that takes and releases a pin 100 times a
 * second does not push all else out of the logs of all peers (50,000 events), where they tell what happened to the mesh.
 */
const BUDGET = { burst: 200, perSecond: 1, maxSenders: 1_024 };
const LOG_PERIOD_MS = 60_000;

/** Bounds what the owner tells of the reservations of each tenant, and of hardware. Stops are always told. */
export function budgetedEvents(
  components: Pick<PinOwnerComponents, "clock" | "events" | "logger">,
): GpioEvents {
  const { events, clock, logger } = components;
  const tellers = new RateLimiter(BUDGET);
  const limiter = new LogLimiter(clock, LOG_PERIOD_MS);
  return {
    emit(type, data, correlationId) {
      const isStop = type === "gpio.stop.set" || type === "gpio.stop.cleared";
      // Names of tenants have no colon.
      const teller = "namespace" in data ? data.namespace : `hardware:${type}`;
      if (!isStop && tellers.take(teller, clock.monotonic()) > 0) {
        limiter.limit("budget", (suppressed) =>
          logger.warn(
            { type, teller, suppressed },
            "More happens at pins than is told; some events are left out",
          ),
        );
        return;
      }
      events.emit(type, data, correlationId);
    },
  };
}
