import { usePeerNow } from "../context.ts";
import { formatAgo, formatFromNow, formatMoment, formatTime } from "../format/time.ts";
import { useAge, useSession } from "../session/session-context.ts";

/** A moment in words, with its date and time on hover. */
export function Moment({ timestamp, text }: { readonly timestamp: string; readonly text: string }) {
  return (
    <time dateTime={timestamp} title={formatMoment(timestamp)}>
      {text}
    </time>
  );
}

/** How long ago a moment of the peer's clock was; it counts on by itself. */
export function Ago({ timestamp }: { readonly timestamp: string | null }) {
  const ageMs = useAge(timestamp);
  if (timestamp === null) return <span class="muted">never</span>;
  return <Moment timestamp={timestamp} text={formatAgo(ageMs)} />;
}

/** A moment to come or gone, seen from now by the clock by which the peer judges expiry. */
export function FromNow({ timestamp }: { readonly timestamp: string }) {
  const now = usePeerNow();
  const text = now === null ? formatMoment(timestamp) : formatFromNow(timestamp, now);
  return <Moment timestamp={timestamp} text={text} />;
}

/** The time of a line in a log; with its date unless that is today. */
export function TimeOfDay({ timestamp }: { readonly timestamp: string }) {
  const now = useSession().wallClock();
  return <Moment timestamp={timestamp} text={formatTime(Date.parse(timestamp), now)} />;
}
