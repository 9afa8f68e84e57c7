import { setTimeout as sleep } from "node:timers/promises";
import type { Caller } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";

const MAX_ATTEMPTS = 5;
const MAX_WAIT_MS = 60_000;

/** Waits out the rate limit, which a file with hundreds of items can reach. */
export function patientCaller(mesh: Caller): Caller {
  return {
    async call(...args) {
      for (let attempt = 1; ; attempt++) {
        try {
          return await mesh.call(...args);
        } catch (error) {
          const isLimited = error instanceof MeshError && error.code === "RESOURCE_EXHAUSTED";
          const waitMs = isLimited ? error.details.retryAfterMs : undefined;
          if (waitMs === undefined || waitMs > MAX_WAIT_MS || attempt === MAX_ATTEMPTS) throw error;
          await sleep(waitMs);
        }
      }
    },
  };
}
