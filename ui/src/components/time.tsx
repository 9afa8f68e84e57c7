import { usePeerNow } from "../context.ts";
import { formatAgo, formatFromNow, formatMoment, formatTime } from "../format/time.ts";
import { useAge, useSession } from "../session/session-context.ts";

/** How long ago a moment of the peer's clock was; it counts on by itself. */
export function Ago({ timestamp }: { readonly timestamp: string | null }) {
  const ageMs = useAge(timestamp);
  if (timestamp === null) return <span class="muted">never</span>;
  return (
    <time dateTime={timestamp} title={formatMoment(timestamp)}>
      {formatAgo(ageMs)}
    </time>
  );
}

/** A moment to come or gone, seen from now by the clock by which the peer judges expiry. */
export function FromNow({ timestamp }: { readonly timestamp: string }) {
  const now = usePeerNow();
  return (
    <time dateTime={timestamp} title={formatMoment(timestamp)}>
      {now === null ? formatMoment(timestamp) : formatFromNow(timestamp, now)}
    </time>
  );
}

/** The time of a line in a log; with its date unless that is today. */
export function TimeOfDay({ timestamp }: { readonly timestamp: string }) {
  const now = useSession().wallClock();
  return (
    <time dateTime={timestamp} title={formatMoment(timestamp)}>
      {formatTime(Date.parse(timestamp), now)}
    </time>
  );
}
