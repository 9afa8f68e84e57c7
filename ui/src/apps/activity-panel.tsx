import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Problem } from "../components/loaded-content.tsx";
import { Section } from "../components/panel.tsx";
import { EventList, useEventLog } from "../events/event-log.tsx";

/** The log cannot be filtered by deployment, so each page holds the events of all of them. */
const PAGE_SIZE = 200;
const ROWS_AT_A_TIME = 10;

/** A deployment's events: scaling decisions with their numbers, rollouts and changes of state. */
export function ActivityPanel({ id }: { readonly id: string }) {
  const log = useEventLog({ type: "deployments.*", node: "", correlation: "" }, PAGE_SIZE);
  const [rows, setRows] = useState(ROWS_AT_A_TIME);
  const items = log.items.filter((item) => item.kind === "event" && item.event.data["deployment"] === id);
  const showMore = () => {
    if (log.more && items.length < rows + ROWS_AT_A_TIME) log.loadMore();
    setRows(rows + ROWS_AT_A_TIME);
  };
  return (
    <Section title="Activity" lead="Scaling decisions, rollouts and changes of state.">
      <EventList items={items.slice(0, rows)} />
      <Problem text={log.problem} />
      {(log.more || items.length > rows) && (
        <p>
          <Button text="Show older events" look="quiet" onClick={showMore} />
        </p>
      )}
    </Section>
  );
}
