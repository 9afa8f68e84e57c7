import { coverScenarios } from "./covers.ts";
import { deviceScenarios } from "./devices.ts";
import { protectionScenarios } from "./protections.ts";
import { recipeScenarios } from "./recipes.ts";
import { ruleScenarios } from "./rules.ts";
import { sequenceScenarios } from "./sequences.ts";
import type { Scenario } from "./trial.ts";

export const scenarios: readonly Scenario[] = [
  ...coverScenarios,
  ...deviceScenarios,
  ...protectionScenarios,
  ...recipeScenarios,
  ...ruleScenarios,
  ...sequenceScenarios,
];

/** Examples that longer tests run. Each row has the page in docs/, a text in the example, and the file in test/. */
export const runElsewhere: readonly (readonly [page: string, contains: string, test: string])[] = [
  ["recipes/alarm", "intrusion", "simulation/recipes/sequences.test.ts"],
  ["recipes/awning", "storm", "simulation/recipes/protections.test.ts"],
  ["recipes/dew-point-fan", "dry-cellar", "simulation/recipes/formulas.test.ts"],
  ["recipes/dry-run", "overflow", "simulation/recipes/protections.test.ts"],
  ["recipes/first-workload", "blinker", "kubernetes/pod-pins.test.ts"],
  ["recipes/garage-door", "garage-open", "simulation/recipes/projects/garage-door.ts"],
  ["recipes/greenhouse", "fan-by-day", "simulation/recipes/projects/greenhouse.ts"],
  ["recipes/holiday-mode", "holiday-lamps", "simulation/recipes/projects/holiday-mode.ts"],
  ["recipes/irrigation", "irrigate", "simulation/recipes/sequences.test.ts"],
  ["recipes/rack-fan", "cool-rack", "simulation/recipes/nodes.test.ts"],
  ["recipes/rack-display", "display.py", "e2e/script-devices.test.ts"],
  ["recipes/solar-pump", "tank-hot", "simulation/recipes/formulas.test.ts"],
  ["recipes/thermostat", "overheating", "simulation/recipes/protections.test.ts"],
  ["recipes/thermostat", "window-open", "simulation/recipes/protections.test.ts"],
  ["recipes/ups", "power-off", "simulation/recipes/power.test.ts"],
  ["recipes/zigbee-devices", "hall-toggle", "simulation/recipes/mqtt.test.ts"],
  ["guides/scripts", "cec-ctl", "integration/shared-mesh/describe-sensor-sources.ts"],
  ["guides/mqtt-devices", "surplus", "simulation/recipes/mqtt.test.ts"],
  ["guides/templates", "bench", "integration/templates.test.ts"],
  ["guides/kubernetes", "# pump.yaml", "kubernetes/pin-objects.test.ts"],
  ["guides/kubernetes", "# devices.yaml", "kubernetes/pin-objects.test.ts"],
  ["guides/kubernetes", "# blink.yaml", "kubernetes/pod-pins.test.ts"],
];
