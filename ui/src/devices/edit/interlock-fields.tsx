import { settingDefaults, settingsOfKind } from "@pi-controller/devices/contract";
import { useId } from "preact/hooks";
import { Field, FieldFrame } from "../../forms/fields.tsx";
import { interlocksOf } from "../interlocks.ts";
import type { ListedDevice } from "../live/device-store.ts";
import type { DeviceDraft } from "./use-device-draft.ts";

/** An output's interlock, with the node's existing ones as suggestions. Renders nothing for kinds that have none. */
export function InterlockFields({ draft }: { readonly draft: DeviceDraft }) {
  const { change, kind, node, others, values } = draft;
  const listId = useId();
  if (!settingsOfKind[kind].includes("interlock")) return null;
  const groups = interlocksOf(others, node);
  const name = values.interlock?.trim() ?? "";
  return (
    <div class="field-grid">
      <FieldFrame label="Interlock (optional)" name="interlock" hint={hintOf(name, groups)}>
        {(attributes) => (
          <input
            {...attributes}
            list={listId}
            autoCapitalize="none"
            autoComplete="off"
            spellcheck={false}
            value={values.interlock ?? ""}
            onInput={(event) => change({ interlock: event.currentTarget.value })}
          />
        )}
      </FieldFrame>
      <datalist id={listId}>
        {[...groups].map(([group, members]) => (
          <option key={group} value={group} label={namesOf(members)} />
        ))}
      </datalist>
      {name !== "" && (
        <Field
          label="Dead time (ms)"
          name="deadTimeMs"
          hint="The pause between two of its outputs, such as 500 or 1s. The group’s longest one applies."
          placeholder={String(settingDefaults.deadTimeMs)}
          value={values.deadTimeMs ?? ""}
          onInput={(deadTimeMs) => change({ deadTimeMs })}
        />
      )}
    </div>
  );
}

/** It names the partners, because a mistyped name would make a new group that protects nothing. */
function hintOf(name: string, groups: ReadonlyMap<string, readonly ListedDevice[]>): string {
  const partners = groups.get(name);
  if (partners !== undefined) return `Never on together with ${namesOf(partners)}.`;
  const existing = groups.size === 0 ? "" : ` This node has: ${[...groups.keys()].join(", ")}.`;
  return name === ""
    ? `A name for outputs that must never be on together.${existing}`
    : `No other output is in this interlock yet.${existing}`;
}

function namesOf(devices: readonly ListedDevice[]): string {
  return devices.map(({ displayName }) => displayName).join(", ");
}
