import { listProblems } from "@pi-controller/client/routes";
import type { ProblemView } from "@pi-controller/problems/contract";
import { useMemo } from "preact/hooks";
import { usePassiveDeviceStore } from "../devices/live/use-devices.ts";
import { newestEvent } from "../events/event-feed.ts";
import { type Loaded, useNodes, useSession } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { mayChangeProblems, POLL_MS, troubleOf } from "./changes.ts";
import { withNodeDisplayNames } from "./node-names.ts";

/** Loads the problems, including dismissed ones, and keeps them current while the tab is visible. */
export function useProblemList(): Loaded<readonly ProblemView[]> {
  const nodes = useNodes();
  const loaded = usePolled<readonly ProblemView[]>(
    async (client, call) => (await client.call(listProblems, { all: true }, call)).items,
    useProblemChanges(),
  );
  return { ...loaded, value: loaded.value?.map((problem) => withNodeDisplayNames(problem, nodes)) ?? null };
}

/** Changes at most once for each refresh of the session, so that a burst of events causes one request. */
function useProblemChanges(): string {
  const session = useSession();
  const store = usePassiveDeviceStore();
  return useMemo(() => {
    const round = Math.floor(session.monotonic() / POLL_MS);
    const event = newestEvent(session.feed.peek(), mayChangeProblems);
    // Family members get no events, but they do get their devices' states.
    const troubles = (store.devices.peek() ?? []).map(({ alarms, name }) =>
      troubleOf(store.stateOf(name), alarms),
    );
    return `${round} ${event} ${troubles.join("")}`;
  }, [session.refreshes.value]);
}
