import { Button } from "../components/button.tsx";
import { Panel } from "../components/panel.tsx";
import type { NodeProperties } from "../features/define-feature.ts";
import { EventList, useEventLog } from "./event-log.tsx";

export function NodeEventsPanel({ node }: NodeProperties) {
  const log = useEventLog({ type: "", node: node.id, correlation: "" }, 20);
  return (
    <Panel title="Events" label="Node events">
      <EventList items={log.items} ofOneNode />
      {log.problem !== null && <p class="problem">{log.problem}</p>}
      {log.more && <Button text="Show older events" look="quiet" onClick={log.loadMore} />}
    </Panel>
  );
}
