import type { Client } from "@pi-controller/client";
import { listProblems, type ProblemView } from "@pi-controller/problems/contract";
import { MeshError } from "@pi-controller/schema";
import { useEffect, useState } from "preact/hooks";
import type { Failover } from "../../offline/failover.ts";
import { POLL_MS } from "../../problems/changes.ts";
import { mostUrgent } from "../../problems/most-urgent.ts";
import { ProblemRow } from "../../problems/problem-row.tsx";
import { tabVisibility } from "../../time/page-clock.ts";

type Entry = Pick<ProblemView, "id" | "severity" | "text" | "title">;

const FAILURE: Entry = {
  id: "failure",
  severity: "warning",
  title: "Could not check for problems",
  text: "",
};

/** The problems of a wall tablet's devices. They have no links, because a tablet has no other page. */
export function TabletProblems({ failover }: { readonly failover: Failover }) {
  const entries = useEntries(failover);
  if (entries.length === 0) return null;
  const shown = mostUrgent(entries);
  return (
    <section class="panel attention" aria-label="Needs attention">
      <ul>
        {shown.map(({ id, severity, text, title }) => (
          <ProblemRow key={id} severity={severity} title={title}>
            {text}
          </ProblemRow>
        ))}
      </ul>
      {shown.length < entries.length && <p class="muted">And {entries.length - shown.length} more</p>}
    </section>
  );
}

function useEntries(failover: Failover): readonly Entry[] {
  const [entries, setEntries] = useState<readonly Entry[]>([]);
  useEffect(() => {
    const ended = new AbortController();
    const poll = async (): Promise<void> => {
      const client = failover.link.peek()?.client;
      if (client === undefined || !tabVisibility.visible()) return;
      const latest = await readEntries(client, ended.signal);
      if (!ended.signal.aborted) setEntries(latest);
    };
    void poll();
    const timer = setInterval(() => void poll(), POLL_MS);
    return () => {
      clearInterval(timer);
      ended.abort();
    };
  }, [failover]);
  return entries;
}

async function readEntries(client: Pick<Client, "call">, signal: AbortSignal): Promise<readonly Entry[]> {
  try {
    return (await client.call(listProblems, {}, { signal, timeoutMs: POLL_MS })).items;
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return [FAILURE];
  }
}
