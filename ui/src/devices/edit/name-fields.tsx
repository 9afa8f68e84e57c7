import { useId } from "preact/hooks";
import { Field, FieldFrame } from "../../forms/fields.tsx";
import { NameField } from "../../forms/name-field.tsx";
import { roomNames } from "../rooms.ts";
import type { DeviceDraft } from "./use-device-draft.ts";

export function NameFields({ draft, isNew }: { readonly draft: DeviceDraft; readonly isNew: boolean }) {
  const { values, others, change } = draft;
  const roomsId = useId();
  return (
    <>
      <div class="field-grid">
        <Field
          label="Display name"
          name="displayName"
          placeholder="Garden pump"
          value={values.displayName ?? ""}
          onInput={(displayName) => change({ displayName })}
        />
        <FieldFrame label="Room (optional)" name="room">
          {(attributes) => (
            <input
              {...attributes}
              list={roomsId}
              autoComplete="off"
              value={values.room ?? ""}
              onInput={(event) => change({ room: event.currentTarget.value })}
            />
          )}
        </FieldFrame>
      </div>
      <datalist id={roomsId}>
        {roomNames(others).map((room) => (
          <option key={room} value={room} />
        ))}
      </datalist>
      {isNew && (
        <NameField
          label="Name"
          name="name"
          hint="Rules, roles and pictl use it."
          code
          taken={others.map(({ name }) => name)}
          value={draft.name}
          onInput={draft.setName}
        />
      )}
    </>
  );
}
