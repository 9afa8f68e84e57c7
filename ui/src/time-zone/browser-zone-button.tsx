import { setTimeZone } from "@pi-controller/client/routes";
import { otherZonesText } from "@pi-controller/nodes/contract/texts";
import { Button } from "../components/button.tsx";
import { useClient } from "../context.ts";
import type { Submission } from "../forms/submission.tsx";
import { browserTimeZone } from "./browser-time-zone.ts";

interface Properties {
  readonly submission: Submission;
  /** Called if some schedules or rules keep another zone. */
  readonly onNote: (text: string) => void;
}

/** Gives the mesh this browser's time zone, unless it has got one meanwhile. */
export function BrowserZoneButton({ submission, onNote }: Properties) {
  const client = useClient();
  const timeZone = browserTimeZone();
  const accept = async () => {
    const { inOtherZones } = await client.call(setTimeZone, { timeZone }, { ifMatch: "none" });
    const kept = otherZonesText(inOtherZones);
    if (kept !== null) onNote(`The time zone is now ${timeZone}. ${kept}`);
  };
  return (
    <Button text={`Use ${timeZone}`} disabled={submission.busy} onClick={() => void submission.run(accept)} />
  );
}
