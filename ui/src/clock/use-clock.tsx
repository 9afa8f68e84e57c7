import { confirmClock, getClock } from "@pi-controller/client/routes";
import type { ClockView } from "@pi-controller/nodes/contract";
import { Button } from "../components/button.tsx";
import { useClient, useMay } from "../context.ts";
import { useSubmission } from "../forms/submission.tsx";
import { type Loaded, useChanges, useLoaded } from "../session/session-context.ts";

/** About every ten seconds, because a confirmation has no event. */
const POLL_EVERY_REFRESHES = 5;

/** Loads the state of the serving node's clock, and keeps it current. */
export function useClock(): Loaded<ClockView> {
  const changes = useChanges(({ type }) => type === "security.clock.unconfirmed", POLL_EVERY_REFRESHES);
  return useLoaded((client, call) => client.call(getClock, {}, call), [changes]);
}

/** Gives the nodes this browser's time. Renders nothing for users who may not. */
export function BrowserTimeButton({ clock }: { readonly clock: Pick<Loaded<ClockView>, "reload"> }) {
  const client = useClient();
  const mayConfirm = useMay()("update", "mesh");
  const submission = useSubmission(clock.reload);
  if (!mayConfirm) return null;
  const confirm = () => client.call(confirmClock, { time: new Date().toISOString() });
  return (
    <>
      <Button
        text="Use this browser’s time"
        disabled={submission.busy}
        onClick={() => void submission.run(confirm)}
      />
      {submission.error && <span role="alert">{submission.error.message}</span>}
    </>
  );
}

/** Such as "24 Dec 2026, 18:00", in the browser's zone. */
export function clockText(time: string | number): string {
  return new Date(time).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "short" });
}
