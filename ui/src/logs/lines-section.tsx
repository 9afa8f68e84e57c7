import { KERNEL_UNIT, listJournalUnits } from "@pi-controller/logs/contract";
import type { NodeView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { TimeOfDay } from "../components/time.tsx";
import { useMay } from "../context.ts";
import { ALL, asChoices, Checkbox, choicesOf, InlineSelect, toggledIn } from "../forms/fields.tsx";
import { query, replaceQuery } from "../route/location.ts";
import { useLoaded, useNameOf, useNodes } from "../session/session-context.ts";
import {
  filterIn,
  isJournal,
  type LogFilter,
  levelLabels,
  type SourceName,
  sourceLabels,
  sourceOf,
} from "./log-filter.ts";
import { LogLines, PauseButton, SearchField } from "./log-lines.tsx";
import { MAX_LINES } from "./log-view.ts";
import { useLog } from "./use-log.ts";

const ages = choicesOf({
  "": "any time",
  "15m": "15 minutes ago",
  "1h": "an hour ago",
  "1d": "a day ago",
  "7d": "a week ago",
});
const boots = [ALL, ["0", "current"], ["-1", "previous"]] as const;
/** Nodes run much the same units, so a few of them are enough for the list. */
const MAX_NODES_FOR_UNITS = 8;

/** The logs of several nodes, merged by time. The filters are in the URL. */
export function LinesSection() {
  const mayReadJournal = useMay()("get", "journal");
  const sources: readonly SourceName[] = mayReadJournal
    ? ["journal", "kernel", "peer", "k3s"]
    : ["peer", "k3s"];
  const filter = filterIn(query.value, sources);
  const chosenIds = query.value.get("nodes")?.split(",") ?? [];
  const peers = useNodes().filter(({ kind }) => kind === "peer");
  const chosen = peers.filter(({ id }) => chosenIds.length === 0 || chosenIds.includes(id));
  // Asking a node that is known to be gone would only hold up the others.
  const nodes = chosen.filter(({ membership }) => membership.state !== "dead" && membership.state !== "left");
  const offline = chosen.filter((node) => !nodes.includes(node));
  const [isPaused, setPaused] = useState(false);
  const isPast = isJournal(filter.source) && filter.until !== "";
  const view = useLog({
    filterKey: JSON.stringify([chosenIds, filter]),
    source: (client) => sourceOf(client, filter),
    nodes,
    isPaused: isPaused || isPast,
  });
  const oldest = view.lines[0]?.entry.time;
  return (
    <section class="panel log-page" aria-label="Entries">
      <Filters filter={filter} sources={sources} nodes={nodes} />
      <div class="log-bar">
        <NodeChoice peers={peers} chosenIds={chosenIds} />
        {isPast ? (
          <span class="filter-chip">
            Until{" "}
            {Number.isNaN(Date.parse(filter.until)) ? filter.until : <TimeOfDay timestamp={filter.until} />}
            <Button text="Show newest" look="quiet" onClick={() => replaceQuery({ until: null })} />
          </span>
        ) : (
          <PauseButton isPaused={isPaused} onChange={setPaused} />
        )}
      </div>
      <LogLines
        view={view}
        offline={offline.map(({ name }) => name)}
        isMerged={peers.length > 1}
        empty="No log entries match."
      />
      {isJournal(filter.source) && view.lines.length === MAX_LINES && oldest !== undefined && (
        <div class="more">
          <Button
            text="Show older"
            onClick={() => {
              replaceQuery({ until: oldest });
              window.scrollTo(0, 0);
            }}
          />
        </div>
      )}
    </section>
  );
}

interface FiltersProperties {
  readonly filter: Required<LogFilter>;
  readonly sources: readonly SourceName[];
  readonly nodes: readonly NodeView[];
}

function Filters({ filter, nodes, sources }: FiltersProperties) {
  const field = <Name extends keyof LogFilter>(name: Name) => ({
    value: filter[name],
    onChange: (value: string) => replaceQuery({ [name]: value }),
  });
  return (
    <div class="toolbar">
      <InlineSelect
        label="Source"
        {...field("source")}
        choices={sources.map((name) => [name, sourceLabels[name]])}
      />
      {filter.source === "journal" && <UnitChoice nodes={nodes} {...field("unit")} />}
      <InlineSelect label="Show" {...field("level")} choices={choicesOf(levelLabels)} />
      <InlineSelect label="Since" {...field("since")} choices={including(ages, filter.since)} />
      {isJournal(filter.source) && (
        <InlineSelect label="Boot" {...field("boot")} choices={including(boots, filter.boot)} />
      )}
      <SearchField value={filter.search} onInput={field("search").onChange} />
    </div>
  );
}

type Choices = readonly (readonly [string, string])[];

/** A URL may hold a value that the list does not offer. */
function including(choices: Choices, value: string): Choices {
  return choices.some(([choice]) => choice === value) ? choices : [...choices, [value, value]];
}

interface UnitChoiceProperties {
  readonly nodes: readonly NodeView[];
  readonly value: string;
  readonly onChange: (unit: string) => void;
}

function UnitChoice({ nodes, onChange, value }: UnitChoiceProperties) {
  const ids = nodes.slice(0, MAX_NODES_FOR_UNITS).map(({ id }) => id);
  const units = useLoaded(
    async (client, call) => {
      // The list of entries reports the nodes that fail.
      const answers = await Promise.allSettled(ids.map((id) => client.call(listJournalUnits, { id }, call)));
      const names = answers
        .flatMap((answer) => (answer.status === "fulfilled" ? answer.value.items : []))
        .map(({ name }) => name);
      return [...new Set(names)]
        .filter((name) => name !== KERNEL_UNIT)
        .toSorted((one, other) => one.localeCompare(other));
    },
    [ids.join()],
  );
  return (
    <InlineSelect
      label="Unit"
      value={value}
      onChange={onChange}
      choices={including([ALL, ...asChoices(units.value ?? [])], value)}
    />
  );
}

/** With no node ticked, all are shown. */
function NodeChoice({
  chosenIds,
  peers,
}: {
  readonly peers: readonly NodeView[];
  readonly chosenIds: readonly string[];
}) {
  const nameOf = useNameOf();
  const summary =
    chosenIds.length > 3 ? `${chosenIds.length} of ${peers.length}` : chosenIds.map(nameOf).join(", ");
  return (
    <details class="log-nodes">
      <summary>Nodes: {summary || "all"}</summary>
      <div role="group" aria-label="Nodes">
        {peers.map(({ id }) => (
          <Checkbox
            key={id}
            value={chosenIds.includes(id)}
            onChange={() => replaceQuery({ nodes: toggledIn(chosenIds, id).join(",") })}
          >
            {nameOf(id)}
          </Checkbox>
        ))}
      </div>
    </details>
  );
}
