import { capitalized, titleOf } from "@pi-controller/device-model";
import { Icon } from "../../components/icon.tsx";
import type { ListedDevice } from "../live/device-store.ts";
import type { Control } from "../live/use-control.ts";

const COMMANDS = [
  ["open", "up"],
  ["stop", "square"],
  ["close", "down"],
] as const;

interface Properties {
  readonly device: ListedDevice;
  readonly send: Control["send"];
  /** Shows only the icons. */
  readonly brief?: boolean;
  readonly disabled?: boolean;
}

/** Open, Stop and Close. The position is only an estimate, so it never disables one of them. */
export function CoverButtons({ device, send, brief = false, disabled = false }: Properties) {
  return (
    <div class="cover-buttons">
      {COMMANDS.filter(([value]) => value !== "stop" || device.cover?.canStop === true).map(
        ([value, icon]) => (
          <button
            key={value}
            type="button"
            aria-label={`${capitalized(value)} ${titleOf(device)}`}
            title={brief ? capitalized(value) : undefined}
            disabled={disabled}
            onClick={() => void send({ value })}
          >
            <Icon name={icon} />
            {!brief && capitalized(value)}
          </button>
        ),
      )}
    </div>
  );
}
