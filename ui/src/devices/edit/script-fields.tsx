import { isOutput } from "@pi-controller/devices/contract";
import { Field, MultilineField, SelectField } from "../../forms/fields.tsx";
import { DeviceFileChoices } from "../../machine/device-file-choices.tsx";
import { wordsIn } from "./draft.ts";
import { commandHintOf, NO_GUARD } from "./script-options.ts";
import type { DeviceDraft } from "./use-device-draft.ts";

/** A device's command, how it runs, and the hardware that it may open. */
export function ScriptFields({ draft }: { readonly draft: DeviceDraft }) {
  const { change, kind, node, values } = draft;
  const isStream = values.stream === "true";
  return (
    <>
      {kind !== "button" && (
        <SelectField
          label="The command"
          name="stream"
          choices={[
            ["", isOutput(kind) ? "Runs for each change" : "Runs for each reading"],
            ["true", "Keeps running"],
          ]}
          value={isStream ? "true" : ""}
          onChange={(stream) => change({ stream })}
        />
      )}
      <MultilineField
        label="Command"
        name="command"
        hint={commandHintOf(kind, isStream)}
        value={values.command ?? ""}
        onInput={(command) => change({ command })}
      />
      <Field
        label="Device files"
        name="deviceFiles"
        placeholder="none"
        hint="The command can open only these, such as /dev/i2c-1 or /dev/cec0. For pins, list its GPIOs instead."
        value={values.deviceFiles ?? ""}
        onInput={(deviceFiles) => change({ deviceFiles })}
      />
      <DeviceFileChoices
        node={node}
        value={wordsIn(values.deviceFiles ?? "")}
        onChange={(paths) => change({ deviceFiles: paths.join(", ") })}
      />
      {isOutput(kind) && <p class="notice">{NO_GUARD}</p>}
    </>
  );
}

/** The rarely needed fields that take several lines. Renders nothing without a command. */
export function MoreScriptFields({
  draft: { change, isNew, kind, values },
}: {
  readonly draft: DeviceDraft;
}) {
  if (values.source !== "command") return null;
  const use =
    kind === "button"
      ? "List the cards that press it as CODES=04A3F2B1 5C1D0E77."
      : "Its command gets them as variables.";
  return (
    <>
      {isOutput(kind) && (
        <MultilineField
          label="Text to show"
          name="text"
          hint="For a display, such as CPU {pi-a.temperature}. The command gets it as $TEXT, and in a line of JSON."
          value={values.text ?? ""}
          onInput={(text) => change({ text })}
        />
      )}
      <MultilineField
        label="Secrets"
        name="secrets"
        hint={`Lines of NAME=value. ${use}${isNew ? "" : " They are never shown: type them again if you change how the command runs."}`}
        value={values.secrets ?? ""}
        onInput={(secrets) => change({ secrets })}
      />
    </>
  );
}
