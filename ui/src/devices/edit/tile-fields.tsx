import {
  type Channel,
  capitalized,
  type DeviceKind,
  deviceIcons,
  hasEvents,
  LAST_EVENT,
} from "@pi-controller/device-model";
import { useId } from "preact/hooks";
import { SelectField } from "../../forms/fields.tsx";
import { channelTitle } from "../texts.ts";
import { DeviceIcon } from "../tiles/device-icon.tsx";
import "./tile-fields.css";

/** Undefined leaves a label to its default. */
interface TypedLabels {
  readonly icon?: string | undefined;
  readonly show?: string | undefined;
}

interface Properties {
  readonly device: { readonly kind: DeviceKind; readonly channels: readonly Channel[] };
  readonly labels: TypedLabels;
  readonly onChange: (changed: TypedLabels) => void;
}

/** The value and the icon of a tile, for a device or for an item of a view. */
export function TileFields({ device, labels: { icon, show = "" }, onChange }: Properties) {
  const group = useId();
  const { channels, kind } = device;
  const choices = new Map([
    ["", "Automatic"],
    // A channel that is gone stays on offer, so that the form shows what will be refused.
    [show, show || "Automatic"],
    ...channels.map(
      (each) => [each.name, channels.length > 1 ? channelTitle(each) : "Only its state"] as const,
    ),
    ...(hasEvents(device) ? [[LAST_EVENT, "When it last happened"] as const] : []),
  ]);
  return (
    <>
      {(choices.size > 2 || show !== "") && (
        <SelectField<string>
          label="The tile shows"
          name="show"
          choices={[...choices]}
          value={show}
          onChange={(chosen) => onChange({ show: chosen || undefined })}
        />
      )}
      <details class="more">
        <summary>Icon: {icon ?? "automatic"}</summary>
        <fieldset class="icon-choice" aria-label="Icon">
          {[undefined, ...deviceIcons].map((name) => (
            <label key={name ?? ""} title={name}>
              <input
                type="radio"
                name={group}
                aria-label={`${capitalized(name ?? "automatic")} icon`}
                checked={name === icon}
                onChange={() => onChange({ icon: name })}
              />
              {name === undefined ? (
                "Auto"
              ) : (
                <DeviceIcon device={{ kind, settings: { icon: name } }} look="idle" />
              )}
            </label>
          ))}
        </fieldset>
      </details>
    </>
  );
}
