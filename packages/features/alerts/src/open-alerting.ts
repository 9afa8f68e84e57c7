import { SealedMap, type Vault } from "@pi-controller/feature/sealed-map";
import { Alerting, type AlertingComponents } from "./alerting.ts";
import { storedChannelSchema } from "./channels/channel-store.ts";
import { savedStateSchema } from "./queue/alert-state.ts";
import { networkDelivery } from "./transports/deliver.ts";

export interface AlertsOptions {
  readonly vault: Vault;
  /** The file with the channels and this node's secrets. */
  readonly channelsPath: string;
  /** The file with the queues. */
  readonly queuePath: string;
}

/** Creates alerting with real files and the real network. */
export function openAlerting(
  components: Omit<AlertingComponents, "channelsFile" | "delivery" | "stateFile">,
  options: AlertsOptions,
): Alerting {
  return new Alerting({
    ...components,
    channelsFile: new SealedMap(options, { path: options.channelsPath, schema: storedChannelSchema }),
    stateFile: new SealedMap(options, { path: options.queuePath, schema: savedStateSchema }),
    delivery: (stopped) => networkDelivery(components, stopped),
  });
}
