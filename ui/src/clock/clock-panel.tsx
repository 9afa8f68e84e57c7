import * as contract from "@pi-controller/nodes/contract";
import type { Resource } from "../resources/resource.ts";
import { SettingSection } from "../resources/sections.tsx";
import { BrowserTimeButton, clockText } from "./use-clock.tsx";

const policy: Resource<contract.ClockView> = {
  noun: "clock policy",
  contract,
  get: contract.getClock,
  save: contract.setClockPolicy,
  words: { edit: "After a boot…" },
  fields: {
    afterBoot: {
      choices: contract.timePolicyTexts,
      hint: "Without a battery, a Pi's own clock is behind by as long as its power was off.",
    },
  },
};

/** Shows where the time comes from, and lets admins choose whether nodes wait for it after a boot. */
export function ClockPanel() {
  return (
    <SettingSection
      resource={policy}
      title="Date and time"
      lead="Schedules and time rules depend on it."
      manual="concepts/clocks#after-a-boot"
    >
      {({ afterBoot, source, time }, _output, reload) => (
        <>
          <p>
            <b>{clockText(time)}</b> <span class="muted">{contract.timeSourceTexts[source ?? "none"]}</span>
          </p>
          <p>After a boot: {contract.timePolicyTexts[afterBoot]}.</p>
          {source !== "time-server" && (
            <p>
              <BrowserTimeButton clock={{ reload }} />
            </p>
          )}
        </>
      )}
    </SettingSection>
  );
}
