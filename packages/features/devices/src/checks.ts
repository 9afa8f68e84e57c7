// A node's device validation, exported for programs that check a whole file first.

export { checkTemplateDevice } from "./check-template-device.ts";
export { inOrderOfCreation } from "./creation-order.ts";
export { infoOf } from "./device-info.ts";
export { effectsOf, type PlacedDevice } from "./effects.ts";
export { ruleDeviceName, ruleDeviceSettings } from "./kinds/rule-thermostat.ts";
export { sequencePlan } from "./kinds/sequence.ts";
export { thermostatPlan } from "./kinds/thermostat.ts";
export { checkInterlockAmong } from "./local/check-interlock.ts";
export { checkWiring, planDevice } from "./local/plan.ts";
