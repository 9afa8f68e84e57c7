import type { KubeClient } from "@pi-controller/kube";
import { nodeOf } from "./acts.ts";
import type { PeerProcess } from "./peer-process.ts";
import { clientOf } from "./pins.ts";
import { waitFor } from "./wait.ts";

/** Lists pins across all namespaces. */
export const GPIO_PINS = "/apis/hardware.pi-controller.io/v1/gpiopins";
export const DEFAULT_PINS = GPIO_PINS.replace("gpiopins", "namespaces/default/gpiopins");

interface PinList {
  readonly items: readonly {
    readonly status?: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
  }[];
}

/** Header pins of a node that belong to no bus. */
export async function freePinsOf(peer: PeerProcess): Promise<readonly number[]> {
  const { header } = await clientOf(peer).gpio.node(await nodeOf(peer));
  return header.flatMap(({ bus, gpio, reservedFor }) =>
    gpio === null || bus !== null || reservedFor !== null ? [] : [gpio],
  );
}

/**
 * Creates GPIOPins all at once, and waits until each has its pin.
 *
 * @param free the available pins of each node
 * @returns the time taken, in ms
 */
export async function reserveAtOnce(
  kube: KubeClient,
  count: number,
  { free, withinMs }: { readonly free: readonly number[]; readonly withinMs: number },
): Promise<number> {
  const startedMs = performance.now();
  await Promise.all(
    Array.from({ length: count }, (_, index) =>
      kube.create(DEFAULT_PINS, {
        apiVersion: "hardware.pi-controller.io/v1",
        kind: "GPIOPin",
        metadata: { name: `pin-${index}` },
        spec: { pin: free[index % free.length], mode: "output", state: "high" },
      }),
    ),
  );
  const isReady = ({ status }: PinList["items"][number]) =>
    status?.conditions?.some(({ status, type }) => type === "Ready" && status === "True") === true;
  await waitFor(
    "all are ready",
    async () => {
      const { items } = await kube.get<PinList>(GPIO_PINS);
      const ready = items.filter(isReady).length;
      if (ready === count) return true;
      throw new Error(`${ready} of ${items.length} are ready`);
    },
    { withinMs, everyMs: 200 },
  );
  return Math.round(performance.now() - startedMs);
}
