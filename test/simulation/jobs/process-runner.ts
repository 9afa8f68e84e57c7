import type { Runner } from "@pi-controller/jobs/testing";
import { type Clock, type Random, sleep } from "@pi-controller/runtime";

/** The longest time that a call takes in each direction. */
const MAX_LATENCY_MS = 100;

/**
 * One peer process's connection to the runner of its machine. Calls and answers take time on the process's clock, so a peer
 * can be killed or paused between any two of them, and then neither acts nor hears anything.
 */
export function processRunner(
  runner: Runner,
  { clock, random }: { readonly clock: Clock; readonly random: Random },
): Runner {
  const travel = (): Promise<void> => sleep(clock, MAX_LATENCY_MS * random.next() ** 2);
  return new Proxy(runner, {
    get(target, name) {
      const method: unknown = Reflect.get(target, name);
      if (typeof method !== "function") return method;
      return async (...args: unknown[]): Promise<unknown> => {
        await travel();
        try {
          return await method.apply(target, args);
        } finally {
          await travel();
        }
      };
    },
  });
}
