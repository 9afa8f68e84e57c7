import type { FeatureContext } from "@pi-controller/feature";
import { SealedMap } from "@pi-controller/feature/sealed-map";
import { Alerting, type AlertingComponents } from "./alerting.ts";
import { channelEntrySchema } from "./channels/channel-file.ts";
import type { manifest } from "./manifest.ts";
import { savedStateSchema } from "./queue/alert-state.ts";
import { networkTransport } from "./transports/deliver.ts";

export type AlertStorage = Pick<FeatureContext<typeof manifest>, "paths" | "vault">;

/** Creates alerting with real files and the real network. */
export function openAlerting(
  components: Omit<AlertingComponents, "channelsFile" | "delivery" | "stateFile"> & AlertStorage,
): Alerting {
  const { paths } = components;
  return new Alerting({
    ...components,
    channelsFile: new SealedMap(components, { path: paths.channels, schema: channelEntrySchema }),
    stateFile: new SealedMap(components, { path: paths.queue, schema: savedStateSchema }),
    delivery: (stopped) => networkTransport(components, stopped),
  });
}
