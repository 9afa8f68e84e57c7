import { usePeerNow } from "../context.ts";
import { formatAgo, formatFromNow, formatMoment, formatTime } from "../format/time.ts";
import { useAge, useSession } from "../session/session-context.ts";

/** A time as text, with the full timestamp on hover. */
export function Moment({ timestamp, text }: { readonly timestamp: string; readonly text: string }) {
  return (
    <time dateTime={timestamp} title={formatMoment(timestamp)}>
      {text}
    </time>
  );
}

/** The age of a timestamp from the peer's clock. Updates every second. */
export function Ago({ timestamp }: { readonly timestamp: string | null }) {
  const ageMs = useAge(timestamp);
  if (timestamp === null) return <span class="muted">never</span>;
  return <Moment timestamp={timestamp} text={formatAgo(ageMs)} />;
}

/** A past or future time, relative to the clock that the peer uses for expiry. */
export function FromNow({ timestamp }: { readonly timestamp: string }) {
  const now = usePeerNow();
  const text = now === null ? formatMoment(timestamp) : formatFromNow(timestamp, now);
  return <Moment timestamp={timestamp} text={text} />;
}

/** The time of a log entry, with the date unless it is today. */
export function TimeOfDay({ timestamp }: { readonly timestamp: string }) {
  const now = useSession().wallClock();
  return <Moment timestamp={timestamp} text={formatTime(Date.parse(timestamp), now)} />;
}
