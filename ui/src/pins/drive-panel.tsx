import type { GpioValue, GpioView, PwmMode } from "@pi-controller/pins/contract";
import { writePin } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import { useMemo, useRef, useState } from "preact/hooks";
import { Problem } from "../components/loaded-content.tsx";
import { usePinRights } from "../context.ts";
import { Field, FieldFrame, SelectField } from "../forms/fields.tsx";
import { amountIn, filledIn } from "../forms/filled-in.ts";
import { problemsOf } from "../forms/submission.tsx";
import { useSession, useWhenNodeIsBack } from "../session/session-context.ts";
import { latestWrite } from "./latest-write.ts";
import type { PinSignal } from "./pin-signal.ts";
import { formatTerm } from "./texts.ts";
import { usePins } from "./use-node-pins.ts";

interface Properties {
  readonly view: GpioView;
  readonly signal: PinSignal;
  readonly isStopped: boolean;
}

/** The default for how long a write is kept for an offline node. */
const APPLY_WITHIN_MS = 600_000;
const APPLY_WITHIN_CHOICES_MS = [60_000, APPLY_WITHIN_MS, 3_600_000, 86_400_000] as const;

export function DrivePanel({ view, signal, isStopped }: Properties) {
  // While the node is offline, writes are saved until it returns.
  const isOffline = usePins().interrupted;
  const { lost } = useSession();
  const mayWrite = usePinRights()("update", view.namespace);
  const [applyWithinMs, setApplyWithinMs] = useState(APPLY_WITHIN_MS);
  const writer = usePinWriter(view, isOffline ? applyWithinMs : null);
  const { mode, resource } = view;
  if (view.token === null || !mayWrite || (mode.kind !== "output" && mode.kind !== "pwm")) return null;
  const disabled = lost.value || (isStopped && !isOffline);
  const level = signal.status === "current" ? signal.level : null;
  return (
    <div class="drive">
      {isOffline && !lost.value && (
        <SelectField
          label={`${view.nodeName} is not responding. Save new values for it`}
          value={String(applyWithinMs)}
          onChange={(text) => setApplyWithinMs(Number(text))}
          choices={APPLY_WITHIN_CHOICES_MS.map(
            (choice) => [String(choice), `for ${formatTerm(choice)}`] as const,
          )}
          hint="The value is set when the node is back, if the reservation is still valid."
        />
      )}
      {mode.kind === "output" ? (
        <div class="drive-levels" role="group" aria-label={`Level of ${resource}`}>
          {(["low", "high"] as const).map((choice) => (
            <button
              key={choice}
              type="button"
              class="drive-level"
              aria-pressed={level === choice}
              disabled={disabled}
              onClick={() => writer.write({ level: choice })}
            >
              {choice === "low" ? "Low" : "High"}
            </button>
          ))}
        </div>
      ) : (
        <PwmControl view={view} mode={mode} signal={signal} disabled={disabled} writer={writer} />
      )}
      <Problem
        what="Could not set the pin"
        text={writer.error?.message}
        manual={writer.error?.details.manual}
      />
    </div>
  );
}

interface PwmControlProperties {
  readonly view: GpioView;
  readonly mode: PwmMode;
  readonly signal: PinSignal;
  readonly disabled: boolean;
  readonly writer: PinWriter;
}

/** Up to this frequency the pulse width is shown too, because servos are specified by it (1 to 2 ms). */
const MAX_SERVO_HZ = 400;

function PwmControl({ view, mode, signal, disabled, writer }: PwmControlProperties) {
  const { wanted } = writer;
  const asked = wanted !== null && "dutyCycle" in wanted ? wanted.dutyCycle : undefined;
  const percent = Math.round((asked ?? signal.dutyCycle ?? mode.dutyCycle) * 1_000) / 10;
  const hertz = signal.frequencyHz ?? mode.frequencyHz;
  const pulse = hertz <= MAX_SERVO_HZ ? ` (${((percent * 10) / hertz).toFixed(2)} ms)` : "";
  const [frequency, setFrequency] = useState(String(hertz));
  const frequencyHz = amountIn(frequency, "Hz");
  const isNumber = typeof frequencyHz === "number";
  return (
    <>
      <FieldFrame label={`Duty cycle: ${percent} %${pulse}`} problem={writer.problemOf("dutyCycle")}>
        {(attributes) => (
          <input
            {...attributes}
            type="range"
            class="slider"
            min="0"
            max="100"
            step="0.1"
            value={percent}
            disabled={disabled}
            aria-valuetext={`${percent} %`}
            onInput={(event) => writer.write({ dutyCycle: Number(event.currentTarget.value) / 100 })}
          />
        )}
      </FieldFrame>
      <form
        class="drive-frequency"
        noValidate
        onSubmit={(event) => {
          event.preventDefault();
          if (isNumber) writer.write({ frequencyHz });
        }}
      >
        <Field
          label="Frequency in Hz"
          value={frequency}
          onInput={setFrequency}
          inputMode="decimal"
          hint={`Applies to ${view.resource} and all pins on the same PWM channel.`}
          problem={isNumber ? writer.problemOf("frequencyHz") : "Enter a number"}
        />
        <button type="submit" disabled={disabled || !isNumber}>
          Set frequency
        </button>
      </form>
    </>
  );
}

interface PinWriter {
  /** The value being written, or null. */
  readonly wanted: GpioValue | null;
  readonly error: MeshError | null;
  /** The error for a field of the value. */
  readonly problemOf: (field: string) => string | undefined;
  readonly write: (value: GpioValue) => void;
}

/**
 * Writes to a pin that the user holds. The latest value wins.
 *
 * @param applyWithinMs how long a value is kept for an offline node; null while it is online
 */
function usePinWriter(view: GpioView, applyWithinMs: number | null): PinWriter {
  const { reload } = usePins();
  const { client } = useSession();
  const [wanted, setWanted] = useState<GpioValue | null>(null);
  const [error, setError] = useState<MeshError | null>(null);
  useWhenNodeIsBack(error, () => setError(null));
  const send = async (value: GpioValue) => {
    try {
      await client.call(writePin, {
        id: view.id,
        token: view.token ?? "",
        value,
        ...filledIn({ applyWithinMs }),
      });
      setError(null);
      reload();
    } catch (caught) {
      if (!(caught instanceof MeshError)) throw caught;
      setError(caught);
    }
  };
  // The writer outlives a render, so it must call the latest `send`.
  const newest = useRef(send);
  newest.current = send;
  const want = useMemo(
    () => latestWrite(`pins/${view.id}`, (value: GpioValue) => newest.current(value)),
    [view.id],
  );
  return {
    wanted,
    error,
    problemOf: (field) =>
      problemsOf(error).find((problem) => problem.field === field || problem.field === `value.${field}`)
        ?.message,
    write(value) {
      setWanted(value);
      void want(value).then(() => setWanted(null));
    },
  };
}
