import { Alerting, type AlertingComponents } from "./alerting.ts";
import { networkTransport } from "./transports/deliver.ts";

/** Creates alerting with the real network. */
export function openAlerting(components: Omit<AlertingComponents, "delivery">): Alerting {
  return new Alerting({ ...components, delivery: (stopped) => networkTransport(components, stopped) });
}
