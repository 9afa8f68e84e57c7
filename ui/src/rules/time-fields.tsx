// The controls that time triggers and time windows share.
import { dayTimeSchema, monthNames, parseDayTime, weekdays } from "@pi-controller/rules/contract";
import { useState } from "preact/hooks";
import { Checkbox, choicesOf, FieldFrame, SelectField, toggledIn } from "../forms/fields.tsx";
import { useProblems } from "../forms/submission.tsx";

/** Each key but `clock` is how such a time begins. */
const forms = {
  clock: "A fixed time",
  sunrise: "Sunrise",
  "sunrise-": "Before sunrise",
  "sunrise+": "After sunrise",
  sunset: "Sunset",
  "sunset-": "Before sunset",
  "sunset+": "After sunset",
} as const;
type TimeForm = keyof typeof forms;

const OFFSET_FORMS: readonly TimeForm[] = ["sunrise-", "sunrise+", "sunset-", "sunset+"];
const DEFAULT_OFFSET_MINUTES = 30;

function formOf(time: string): TimeForm {
  if (time === "sunrise" || time === "sunset") return time;
  return OFFSET_FORMS.find((form) => time.startsWith(form)) ?? "clock";
}

/** The minutes of an offset, as they were typed if they are not valid. */
function offsetOf(time: string): string {
  return dayTimeSchema.safeParse(time).success
    ? String(Math.abs(parseDayTime(time).minutes))
    : time.slice(formOf(time).length, -1);
}

interface DayTimeProperties {
  /** The label of the choice between a fixed time and the sun. */
  readonly label: string;
  /** The label of the fixed time. */
  readonly clockLabel: string;
  readonly clockHint?: string;
  readonly name: string;
  /** Such as `07:30` or `sunset-30m`. */
  readonly value: string;
  readonly onChange: (value: string) => void;
}

/** A fixed time, or sunrise or sunset with an optional offset. */
export function DayTimeFields({ clockHint, clockLabel, label, name, onChange, value }: DayTimeProperties) {
  const form = formOf(value);
  const hasOffset = OFFSET_FORMS.includes(form);
  const choose = (chosen: TimeForm) => {
    if (!OFFSET_FORMS.includes(chosen)) return onChange(chosen === "clock" ? "" : chosen);
    onChange(`${chosen}${hasOffset ? offsetOf(value) : DEFAULT_OFFSET_MINUTES}m`);
  };
  return (
    <>
      <SelectField
        label={label}
        name={form === "clock" || hasOffset ? undefined : name}
        value={form}
        choices={choicesOf(forms)}
        onChange={choose}
      />
      {form === "clock" && (
        <FieldFrame label={clockLabel} hint={clockHint} name={name}>
          {(attributes) => (
            <input
              {...attributes}
              // A touch screen gets its time picker. With a keyboard, text also allows 24:00 and 7pm.
              {...(window.matchMedia("(pointer: coarse)").matches ? { type: "time" } : { type: "text" })}
              autoComplete="off"
              value={value}
              onInput={(event) => onChange(event.currentTarget.value)}
            />
          )}
        </FieldFrame>
      )}
      {hasOffset && (
        <FieldFrame label={`Minutes ${forms[form].toLowerCase()}`} name={name}>
          {(attributes) => (
            <input
              {...attributes}
              type="text"
              inputMode="numeric"
              autoComplete="off"
              value={offsetOf(value)}
              onInput={(event) => onChange(`${form}${event.currentTarget.value.trim()}m`)}
            />
          )}
        </FieldFrame>
      )}
    </>
  );
}

interface ChoicesProperties {
  readonly name: string;
  readonly value: readonly string[];
  readonly onChange: (chosen: readonly string[]) => void;
}

export function DaysField(properties: ChoicesProperties) {
  return <CalendarChoices {...properties} all={weekdays} noun="Day" />;
}

/** Most rules run all year, so the months are shown only on request. */
export function MonthsField(properties: ChoicesProperties) {
  const [isShown, setShown] = useState(properties.value.length < monthNames.length);
  const toggle = (): void => {
    properties.onChange(isShown ? monthNames : []);
    setShown(!isShown);
  };
  return (
    <>
      <Checkbox value={isShown} onChange={toggle}>
        Only in some months
      </Checkbox>
      {isShown && <CalendarChoices {...properties} all={monthNames} noun="Month" />}
    </>
  );
}

function CalendarChoices({
  all,
  name,
  noun,
  onChange,
  value,
}: ChoicesProperties & { readonly all: readonly string[]; readonly noun: string }) {
  const hasProblem = useProblems(name).problemUnder(name) !== undefined;
  return (
    <fieldset data-problem={hasProblem || undefined}>
      <legend>{noun}s</legend>
      <div class="rule-days">
        {all.map((each) => (
          <Checkbox key={each} value={value.includes(each)} onChange={() => onChange(toggledIn(value, each))}>
            {each.charAt(0).toUpperCase() + each.slice(1)}
          </Checkbox>
        ))}
      </div>
      {hasProblem && <p class="problem">Choose at least one {noun.toLowerCase()}</p>}
    </fieldset>
  );
}
