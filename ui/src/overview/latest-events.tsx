import { Problem } from "../components/loaded-content.tsx";
import { EventList, useEventLog } from "../events/event-log.tsx";
import { Summary } from "./summaries.tsx";

const MAX_LISTED = 6;

export function LatestEvents() {
  const { items, loading, problem } = useEventLog({ type: "", node: "", correlation: "" }, MAX_LISTED);
  return (
    <Summary title="Latest events" href="events">
      {!loading && <EventList items={items.slice(0, MAX_LISTED)} />}
      <Problem text={problem} />
    </Summary>
  );
}
