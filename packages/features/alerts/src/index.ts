export { type AlertsFeature, alertsFeature } from "./feature.ts";
export type { AlertSender, AlertsPorts, PageAddress } from "./ports.ts";
