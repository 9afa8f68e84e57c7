import type { ComponentChildren } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Banner } from "../components/notices.tsx";
import { useClient, usePrincipal } from "../context.ts";
import { browserClock } from "../time/page-clock.ts";
import { TabLeases, TabLeasesContext, tabStorage, useTabLeases } from "./tab-leases.ts";

/** Keeps renewing this tab's reservations, whichever page is open. */
export function TabLeasesProvider({ children }: { readonly children: ComponentChildren }) {
  const client = useClient();
  const { userName } = usePrincipal();
  const held = useMemo(
    () => new TabLeases({ client, clock: browserClock, memory: tabStorage(userName, window.sessionStorage) }),
    [],
  );
  useEffect(() => {
    const warn = (event: BeforeUnloadEvent) => {
      // Makes the browser ask before it leaves the page.
      if (held.kept.value.size > 0) event.preventDefault();
    };
    window.addEventListener("beforeunload", warn);
    void held.resume();
    return () => {
      window.removeEventListener("beforeunload", warn);
      held.stop();
    };
  }, [held]);
  return <TabLeasesContext.Provider value={held}>{children}</TabLeasesContext.Provider>;
}

/** Reports leases that ended while this tab was renewing them. */
export function LostReservationsBanner() {
  const held = useTabLeases();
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
      <Button text="Dismiss" onClick={() => held.dismissLosses()} />
    </Banner>
  );
}
