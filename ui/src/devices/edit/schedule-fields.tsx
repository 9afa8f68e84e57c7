import { capitalized } from "@pi-controller/device-model";
import { scheduleDays } from "@pi-controller/devices/contract";
import { Button } from "../../components/button.tsx";
import { Field, toggledIn } from "../../forms/fields.tsx";
import { MissingSettings } from "../../forms/missing-settings.tsx";
import type { TypedPoint } from "./draft.ts";

interface Properties {
  readonly points: readonly TypedPoint[];
  readonly targetLabel: string;
  readonly onChange: (points: readonly TypedPoint[]) => void;
}

export function ScheduleFields({ points, targetLabel, onChange }: Properties) {
  return (
    <fieldset class="rows">
      <legend>Weekly schedule (optional)</legend>
      {points.map((point, index) => (
        <PointFields
          key={index}
          index={index}
          point={point}
          targetLabel={targetLabel}
          onChange={(changed) => onChange(points.map((each) => (each === point ? changed : each)))}
          onRemove={() => onChange(points.filter((each) => each !== point))}
        />
      ))}
      <p class="hint">
        Each target lasts until the next one, and can be “off”. Times are in the mesh’s time zone, or follow
        the sun, as in “sunset-30m”.
      </p>
      <div>
        <Button text="Add time" icon="plus" onClick={() => onChange([...points, { at: "", target: "" }])} />
      </div>
      {points.length > 0 && (
        <MissingSettings needsTimeZone needsLocation={points.some(({ at }) => /sun/i.test(at))} />
      )}
    </fieldset>
  );
}

interface PointProperties {
  readonly index: number;
  readonly point: TypedPoint;
  readonly targetLabel: string;
  readonly onChange: (point: TypedPoint) => void;
  readonly onRemove: () => void;
}

function PointFields({ index, point, targetLabel, onChange, onRemove }: PointProperties) {
  const days: readonly string[] = point.days ?? scheduleDays;
  const toggle = (day: string): void => {
    const chosen = scheduleDays.filter((each) => toggledIn(days, day).includes(each));
    if (chosen.length > 0)
      onChange({ ...point, days: chosen.length === scheduleDays.length ? undefined : chosen });
  };
  return (
    <div class="rows form-entry" role="group" aria-label={`Time ${index + 1}`}>
      <div class="field-grid">
        <Field
          label="From"
          name={`schedule[${index}].at`}
          placeholder="07:30"
          value={point.at}
          onInput={(at) => onChange({ ...point, at })}
        />
        <Field
          label={targetLabel}
          name={`schedule[${index}].target`}
          value={point.target}
          onInput={(target) => onChange({ ...point, target })}
        />
      </div>
      <div class="button-group">
        {scheduleDays.map((day) => (
          <Button
            key={day}
            text={capitalized(day)}
            aria-pressed={days.includes(day)}
            onClick={() => toggle(day)}
          />
        ))}
        <Button text="Remove" of={`time ${index + 1}`} look="quiet" onClick={onRemove} />
      </div>
    </div>
  );
}
