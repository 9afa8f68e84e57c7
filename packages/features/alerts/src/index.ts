export { type AlertsFeature, alertsFeature } from "./feature.ts";
export type { AlertSender, AlertsPorts } from "./ports.ts";
