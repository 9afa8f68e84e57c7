import type { ComponentChildren } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Banner } from "../components/notices.tsx";
import { useClient, usePrincipal } from "../context.ts";
import { browserClock } from "../time/page-clock.ts";
import { HeldHere, HeldHereContext, tabMemory, useHeldHere } from "./held-here.ts";

/** Keeps renewing this tab's reservations, whichever page is open. */
export function HeldHereProvider({ children }: { readonly children: ComponentChildren }) {
  const client = useClient();
  const { userName } = usePrincipal();
  const held = useMemo(
    () => new HeldHere({ client, clock: browserClock, memory: tabMemory(userName, window.sessionStorage) }),
    [],
  );
  useEffect(() => {
    const warn = (event: BeforeUnloadEvent) => {
      // The browser asks in its own words.
      if (held.kept.value.size > 0) event.preventDefault();
    };
    window.addEventListener("beforeunload", warn);
    void held.resume();
    return () => {
      window.removeEventListener("beforeunload", warn);
      held.stop();
    };
  }, [held]);
  return <HeldHereContext.Provider value={held}>{children}</HeldHereContext.Provider>;
}

/** Says that leases ended that this page was renewing, on whatever page that is noticed. */
export function LostReservationsBanner() {
  const held = useHeldHere();
  const losses = held.losses.value;
  if (losses.length === 0) return null;
  return (
    <Banner kind="warning" label="Lost reservations" role="alert">
      <div>
        {losses.map(({ id, resource, nodeName, reason }) => (
          <p key={id}>
            <strong>
              You lost the reservation of {resource} on {nodeName}:
            </strong>{" "}
            {reason}
          </p>
        ))}
      </div>
      <Button text="Dismiss" onClick={() => held.forgetLosses()} />
    </Banner>
  );
}
