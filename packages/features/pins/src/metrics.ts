import type { MetricsCollector } from "@pi-controller/feature/metrics";
import { watchPins } from "./contract/changes.ts";

/** The Prometheus metrics of this feature. */
export const pinMetrics: MetricsCollector = (edges) => [
  {
    name: "picontroller_gpio_streams",
    help: "Clients that are watching pins for changes",
    type: "gauge",
    samples: [{ value: edges.streamsOf(watchPins) }],
  },
];
