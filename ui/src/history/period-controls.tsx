import "./history.css";
import { Button } from "../components/button.tsx";
import { browserTimeZone } from "../time-zone/browser-time-zone.ts";
import { dateOf, isDate, isRolling, lastNight, shifted, zoomed } from "./period.ts";
import { periodText } from "./time-texts.ts";
import type { ShownPeriod } from "./use-period.ts";

/** Moves and zooms the period, and names it. The zoom buttons stand in for dragging. */
export function PeriodControls({ period }: { readonly period: ShownPeriod }) {
  const { nowMs, show, span, timeZone, view } = period;
  const today = dateOf(nowMs, timeZone);
  const pick = (date: string) => {
    const range = view.range === "hour" || view.span !== undefined ? "day" : view.range;
    if (isDate(date) && date <= today) show({ range, date });
  };
  return (
    <>
      <div class="period-controls">
        <span>
          <Button text="Previous" onClick={() => show(shifted(view, -1, period))} />
          <input
            type="date"
            aria-label="Date"
            max={today}
            value={view.date ?? dateOf(isRolling(view) ? nowMs : span.fromMs, timeZone)}
            onChange={(event) => pick(event.currentTarget.value)}
          />
          <Button text="Next" disabled={span.toMs >= nowMs} onClick={() => show(shifted(view, 1, period))} />
        </span>
        <span>
          <Button text="Last night" look="quiet" onClick={() => show(lastNight(period))} />
          <Button text="Zoom in" look="quiet" onClick={() => show(zoomed(view, 0.5, period))} />
          <Button text="Zoom out" look="quiet" onClick={() => show(zoomed(view, 2, period))} />
          <Button
            text="Now"
            look="quiet"
            disabled={isRolling(view)}
            onClick={() => show({ range: view.range })}
          />
        </span>
      </div>
      <p class="muted" aria-live="polite">
        Showing {periodText(view, period)}
        {timeZone !== browserTimeZone() && ` (${timeZone})`}.
      </p>
    </>
  );
}
