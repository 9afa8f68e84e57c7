import "./topology.css";
import { getLinks, type LinkMap } from "@pi-controller/topology/contract";
import { useMemo, useRef, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { Section } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { InlineSelect } from "../forms/fields.tsx";
import { useChanges, useLoaded, useNodes, useSession } from "../session/session-context.ts";
import { Graph } from "./graph.tsx";
import { Legend } from "./graph-links.tsx";
import { LinkTable } from "./link-table.tsx";
import { byName, shownNodes } from "./model.ts";
import { NodeLinks } from "./node-links.tsx";
import { Overview } from "./overview.tsx";

/** The peer reuses the map of a large mesh for longer, so asking more often would only repeat it. */
const NODES_PER_REFRESH = 35;

export function TopologyPanel() {
  const everyRefreshes = Math.max(3, Math.ceil(useNodes().length / NODES_PER_REFRESH));
  const changes = useChanges(() => false, everyRefreshes);
  const loaded = useLoaded((client, call) => client.call(getLinks, {}, call), [changes]);
  return (
    <Section
      title="Topology"
      manual="guides/topology"
      lead="Which nodes reach each other, as each node reports it."
    >
      <LoadedContent loaded={loaded}>
        {(map) =>
          map.nodes.length > 1 ? (
            <Topology map={map} />
          ) : (
            <p class="muted">This is the only node. Links appear here when another one joins.</p>
          )
        }
      </LoadedContent>
    </Section>
  );
}

function Topology({ map }: { readonly map: LinkMap }) {
  const displayNames = useSession().names.value;
  const nodes = useMemo(
    () => shownNodes(map, ({ id, name }) => displayNames.get(id) ?? name),
    [map, displayNames],
  );
  const [selectedId, select] = useState<string | null>(null);
  const [isTable, setIsTable] = useState(false);
  const selected = nodes.find(({ id }) => id === selectedId);
  const names = new Map(nodes.map(({ id, name }) => [id, name]));
  const nameOf = (id: string) => names.get(id) ?? id;
  const choices = nodes.toSorted(byName).map(({ id, name }) => [id, name] as const);
  const details = useRef<HTMLDivElement>(null);
  function selectFromOverview(id: string): void {
    // The overview is about to disappear, and would take the keyboard focus with it.
    details.current?.focus({ preventScroll: true });
    select(id);
  }
  return (
    <>
      <div class="toolbar topology-toolbar">
        <div class="button-group">
          <Button text="Graph" aria-pressed={!isTable} onClick={() => setIsTable(false)} />
          <Button text="Table" aria-pressed={isTable} onClick={() => setIsTable(true)} />
        </div>
        <InlineSelect
          label="Links of"
          value={selected?.id ?? ""}
          choices={[["", "all nodes"], ...choices]}
          onChange={select}
        />
        <small>
          Measured <Ago timestamp={map.measuredAt} />
        </small>
      </div>
      <div class="topology link-drawing">
        {isTable ? (
          <LinkTable links={selected?.links ?? map.links} nameOf={nameOf} />
        ) : (
          <div class="topology-drawing">
            <Graph nodes={nodes} selected={selected} onSelect={select} />
            <Legend links={map.links} />
          </div>
        )}
        <div class="topology-details" ref={details} tabIndex={-1}>
          {selected === undefined ? (
            <Overview map={map} nodes={nodes} nameOf={nameOf} onSelect={selectFromOverview} />
          ) : (
            <NodeLinks key={selected.id} node={selected} choices={choices} nameOf={nameOf} />
          )}
        </div>
      </div>
    </>
  );
}
