import { SerialQueue, type Service, Subscriptions } from "@pi-controller/runtime";
import type { StateHandle } from "./formats.ts";

/**
 * Loads state files, and then starts the service that needs them. If one is unreadable, the peer starts without the service,
 * which follows as soon as all are readable. A service that was never started is not stopped.
 */
export function afterLoading(
  files: readonly Pick<StateHandle, "isUnreadable" | "load" | "onReadable">[],
  service: Service,
): Service {
  const subscriptions = new Subscriptions();
  const steps = new SerialQueue();
  let isStarted = false;
  const startIfReadable = (signal: AbortSignal) =>
    steps.run(async () => {
      if (isStarted || files.some((file) => file.isUnreadable)) return;
      isStarted = true;
      await service.start(signal);
    });
  return {
    name: service.name,
    async start(signal) {
      await Promise.allSettled(files.map((file) => file.load()));
      for (const file of files.filter((each) => each.isUnreadable))
        subscriptions.add(file.onReadable(() => startIfReadable(signal)));
      await startIfReadable(signal);
    },
    async stop() {
      subscriptions.end();
      await steps.drained();
      if (isStarted) await service.stop();
      isStarted = false;
    },
  };
}
