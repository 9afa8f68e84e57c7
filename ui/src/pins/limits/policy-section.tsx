import * as contract from "@pi-controller/pins/contract";
import type { Resource } from "../../resources/resource.ts";
import { SettingSection } from "../../resources/sections.tsx";

const choices = { nothing: "Do nothing", stop: "Stop its outputs" };

const policy: Resource<contract.GpioPolicy> = {
  noun: "safety policy",
  contract,
  get: contract.getPinPolicy,
  save: contract.setPinPolicy,
  words: { edit: "Change the policy…" },
  fields: {
    onUnderVoltage: { choices, hint: "Switching off loads can keep the board running." },
    onOverTemperature: { choices },
    clear: { choices: { "by-hand": "Someone clears it", "with-the-alarm": "The alarm ends" } },
    boardMilliwatts: { placeholder: "limit of its 3.3 V pins" },
  },
};

/** The policy for nodes' outputs when an alarm occurs. */
export function PolicySection() {
  return (
    <SettingSection
      resource={policy}
      title="Safety policy"
      lead="What each node does on its own, even without a connection."
    />
  );
}
