import { listClusters } from "@pi-controller/clusters/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { PageHelp } from "../components/page-help.tsx";
import { RequestFilter } from "../components/toolbar.tsx";
import { useMay } from "../context.ts";
import { compareText, shownName } from "../format/names.ts";
import { formatDuration } from "../format/time.ts";
import { ALL, asChoices, InlineSelect } from "../forms/fields.tsx";
import { textsIn } from "../forms/filled-in.ts";
import { query, replaceQuery } from "../route/location.ts";
import { shortId, useLoaded, useNodes, useSession } from "../session/session-context.ts";
import type { FeedItem } from "./event-feed.ts";
import { EventList, useEventLog } from "./event-log.tsx";
import { eventTypeChoices } from "./event-text.ts";

const PAGE_SIZE = 100;

/** A snapshot of the list when it was paused. */
interface Paused {
  readonly items: readonly FeedItem[];
  readonly arrived: number;
}

export function EventsPage() {
  const { feed } = useSession();
  const filter = textsIn(query.value, "type", "node", "cluster", "correlation");
  const log = useEventLog(filter, PAGE_SIZE);
  const [paused, setPaused] = useState<Paused | null>(null);
  const waiting = paused === null ? 0 : feed.value.arrived - paused.arrived;
  const change = (changes: Record<string, string>) => {
    // The paused list does not match the new filter.
    setPaused(null);
    replaceQuery(changes);
  };
  return (
    <>
      <div class="title">
        <h1>Events</h1>
        <StreamState paused={paused !== null} />
        <PageHelp />
        <Button
          text={paused === null ? "Pause" : waiting > 0 ? `Resume (${waiting} new)` : "Resume"}
          icon={paused === null ? "pause" : "play"}
          aria-pressed={paused !== null}
          onClick={() =>
            setPaused(paused === null ? { items: log.items, arrived: feed.value.arrived } : null)
          }
        />
      </div>
      <div class="toolbar">
        <TypeFilter value={filter.type} onChange={(type) => change({ type })} />
        <NodeFilter value={filter.node} onChange={(node) => change({ node })} />
        <ClusterFilter value={filter.cluster} onChange={(cluster) => change({ cluster })} />
        <RequestFilter id={filter.correlation} onClear={() => change({ correlation: "" })} />
      </div>
      <section class="panel" aria-label="Event list">
        {log.problem !== null && <p class="problem">Could not load the events: {log.problem}</p>}
        {log.loading ? <p class="muted">Loading…</p> : <EventList items={paused?.items ?? log.items} />}
        {log.more && paused === null && (
          <Button text="Show older events" look="quiet" onClick={log.loadMore} />
        )}
      </section>
    </>
  );
}

function StreamState({ paused }: { readonly paused: boolean }) {
  const { stream, connection, now } = useSession();
  const status = stream.value;
  if (paused) return <span class="badge badge-suspect">paused</span>;
  if (status.state === "live") return <span class="badge badge-alive">live</span>;
  if (status.state === "closed") {
    return <span class="badge badge-dead">stopped: {status.error?.message ?? "closed"}</span>;
  }
  const { lastAnswerAt, phase } = connection.value;
  const since =
    phase === "lost" && lastAnswerAt !== null ? ` for ${formatDuration(now.value - lastAnswerAt)}` : "";
  return <span class="badge badge-unknown">connecting{since}</span>;
}

interface FilterProperties {
  readonly value: string;
  readonly onChange: (value: string) => void;
}

function TypeFilter({ value, onChange }: FilterProperties) {
  const known = eventTypeChoices();
  // A link may name a single type.
  const linked = value === "" || known.some(([type]) => type === value) ? [] : asChoices([value]);
  return <InlineSelect label="Type" value={value} choices={[ALL, ...linked, ...known]} onChange={onChange} />;
}

function NodeFilter({ value, onChange }: FilterProperties) {
  const nodes = useNodes();
  const choices = nodes
    .map((node) => [node.id, shownName(node)] as const)
    .sort(([, left], [, right]) => compareText(left, right));
  if (value !== "" && !nodes.some(({ id }) => id === value)) choices.unshift([value, shortId(value)]);
  return <InlineSelect label="Node" value={value} choices={[ALL, ...choices]} onChange={onChange} />;
}

/** Hidden in a mesh without clusters. */
function ClusterFilter({ value, onChange }: FilterProperties) {
  const mayList = useMay()("list", "clusters");
  const clusters = useLoaded(async (client, call) =>
    mayList ? (await client.call(listClusters, {}, call)).items : [],
  );
  const known = (clusters.value ?? []).map(({ id }) => id);
  const ids = value === "" || known.includes(value) ? known : [value, ...known];
  if (ids.length === 0) return null;
  return (
    <InlineSelect label="Cluster" value={value} choices={[ALL, ...asChoices(ids)]} onChange={onChange} />
  );
}
