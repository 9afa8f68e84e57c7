import type { FeatureContext } from "@pi-controller/feature";
import { SealedMap } from "@pi-controller/feature/sealed-map";
import { Alerting, type AlertingComponents } from "./alerting.ts";
import { storedChannelSchema } from "./channels/channel-store.ts";
import type { manifest } from "./manifest.ts";
import { savedStateSchema } from "./queue/alert-state.ts";
import { networkDelivery } from "./transports/deliver.ts";

export type AlertStorage = Pick<FeatureContext<typeof manifest>, "paths" | "vault">;

/** Creates alerting with real files and the real network. */
export function openAlerting(
  components: Omit<AlertingComponents, "channelsFile" | "delivery" | "stateFile"> & AlertStorage,
): Alerting {
  const { paths } = components;
  return new Alerting({
    ...components,
    channelsFile: new SealedMap(components, { path: paths.channels, schema: storedChannelSchema }),
    stateFile: new SealedMap(components, { path: paths.queue, schema: savedStateSchema }),
    delivery: (stopped) => networkDelivery(components, stopped),
  });
}
