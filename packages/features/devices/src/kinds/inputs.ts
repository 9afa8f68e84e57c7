// Contacts and buttons.
import { settingDefaults } from "../contract/index.ts";
import { headerOrExpanderPinOf } from "./expander.ts";
import { BINARY, type DevicePlan, type Kind, type PinTerms, pinTerms } from "./kind.ts";

export const contactKind: Kind = {
  plan: (settings) => ({
    settings,
    channels: [{ name: "closed", ...BINARY }],
    resource: headerOrExpanderPinOf(settings),
  }),
  terms: (plan) => inputTerms("contact", plan),
};

export const buttonKind: Kind = {
  plan: (settings) => ({
    settings,
    channels: [{ name: "pressed", ...BINARY }],
    resource: headerOrExpanderPinOf(settings),
  }),
  terms: (plan) => inputTerms("button", plan),
};

export function inputTerms(kind: keyof typeof settingDefaults.debounceMs, plan: DevicePlan): PinTerms {
  const { pull = settingDefaults.pull, debounceMs = settingDefaults.debounceMs[kind] } = plan.settings;
  const { activeLow = pull !== "down" } = plan.settings;
  const edges = kind === "counter" ? "rising" : "both";
  return pinTerms(plan, { kind: "input", pull, activeLow, debounceMs, edges }, "input");
}
