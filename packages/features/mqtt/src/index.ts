export { mqttFeature } from "./feature.ts";
export type { MqttPorts } from "./ports.ts";
