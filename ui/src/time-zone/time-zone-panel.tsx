import * as contract from "@pi-controller/nodes/contract";
import { useState } from "preact/hooks";
import { DoneDialog } from "../components/dialog.tsx";
import { resourceOf } from "../resources/resource.ts";
import { SettingSection } from "../resources/sections.tsx";
import { browserTimeZone } from "./browser-time-zone.ts";
import { TimeZoneField } from "./time-zone-field.tsx";

const zone = resourceOf({
  noun: "time zone",
  contract,
  get: contract.getTimeZone,
  save: contract.setTimeZone,
  words: { edit: "Change time zone" },
  draftOf: (view?: { readonly timeZone: string | null }) => ({
    timeZone: view?.timeZone ?? browserTimeZone(),
  }),
  useForm({ draft, field }) {
    const [note, setNote] = useState<string | null>(null);
    return {
      async submit(send) {
        const text = contract.otherZonesText((await send(contract.setTimeZone, draft)).inOtherZones);
        setNote(text);
        return text === null;
      },
      outcome:
        note !== null &&
        ((onClose) => (
          <DoneDialog title="Saved" onClose={onClose}>
            {note}
          </DoneDialog>
        )),
      fields: (
        <TimeZoneField
          {...field("timeZone")}
          hint="For alerts, history and CSV files. Time rules and your own schedules follow it, unless they name a zone."
        />
      ),
    };
  },
});

export function TimeZonePanel() {
  return (
    <SettingSection
      resource={zone}
      title="Time zone"
      lead={`This page shows times in your browser’s zone, ${browserTimeZone()}.`}
      manual="guides/time"
      events="mesh.time-zone."
    >
      {({ timeZone }) => <b>{timeZone ?? "None"}</b>}
    </SettingSection>
  );
}
