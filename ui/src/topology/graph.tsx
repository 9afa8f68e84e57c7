import { useId, useMemo } from "preact/hooks";
import { useWidth } from "../components/use-width.ts";
import { GraphLinks } from "./graph-links.tsx";
import { GraphNode, NodeLabel } from "./graph-node.tsx";
import { circleLayout, nearestSpot } from "./layout.ts";
import { otherEnd, type ShownNode } from "./model.ts";

interface Properties {
  readonly nodes: readonly ShownNode[];
  readonly selected: ShownNode | undefined;
  readonly onSelect: (id: string | null) => void;
}

/** How far from a node a click or tap still selects it, in px. */
const REACH = 44;
/** More labels than this would cover each other in a crowded graph. */
const MAX_CROWDED_LABELS = 8;

/** The mesh as a drawing. To keyboards and screen readers it is a list box of nodes. */
export function Graph({ nodes, onSelect, selected }: Properties) {
  const id = useId();
  const [frame, availableWidth] = useWidth();
  const layout = useMemo(() => circleLayout(nodes.length, availableWidth), [nodes.length, availableWidth]);
  const { height, labels, spots, width } = layout;
  const placed = nodes.flatMap((node, index) =>
    spots[index] === undefined ? [] : { node, spot: spots[index] },
  );
  const linked = new Set(selected?.links.map((link) => otherEnd(link, selected.id)));
  const isDimmed = (node: ShownNode) => selected !== undefined && node !== selected && !linked.has(node.id);
  const noteworthy = placed.filter(({ node }) =>
    selected === undefined ? node.needsAttention : node === selected,
  );

  function onKeyDown(event: KeyboardEvent): void {
    const index = indexAfterKey(
      event.key,
      selected === undefined ? -1 : nodes.indexOf(selected),
      nodes.length,
    );
    if (index === undefined) return;
    event.preventDefault();
    onSelect(nodes[index]?.id ?? null);
  }

  function onClick({ clientX, clientY, currentTarget }: MouseEvent & { currentTarget: Element }): void {
    const box = currentTarget.getBoundingClientRect();
    const point = { x: clientX - box.x - box.width / 2, y: clientY - box.y - box.height / 2 };
    const node = nodes[nearestSpot(spots, point, labels === "radial" ? 2 * REACH : REACH) ?? -1];
    onSelect(node === undefined || node === selected ? null : node.id);
  }

  return (
    <div class="graph-frame" ref={frame}>
      <div
        class={`graph graph-${labels}`}
        role="listbox"
        aria-label="Nodes in the graph"
        aria-activedescendant={selected && `${id}-${selected.id}`}
        tabIndex={0}
        onKeyDown={onKeyDown}
        onClick={onClick}
      >
        <svg
          role="none"
          width={width}
          height={height}
          viewBox={`${-width / 2} ${-height / 2} ${width} ${height}`}
        >
          <GraphLinks layout={layout} nodes={nodes} selected={selected} />
          {placed.map(({ node, spot }) => (
            <GraphNode
              key={node.id}
              id={`${id}-${node.id}`}
              {...{ layout, node, spot }}
              isSelected={node === selected}
              isDimmed={isDimmed(node)}
            />
          ))}
          <g aria-hidden="true">
            {(labels === "few" ? noteworthy.slice(0, MAX_CROWDED_LABELS) : placed).map(({ node, spot }) => (
              <NodeLabel
                key={node.id}
                {...{ layout, node, spot }}
                isStrong={selected === undefined ? node.needsAttention : !isDimmed(node)}
              />
            ))}
          </g>
        </svg>
      </div>
    </div>
  );
}

/** @returns the index to select, -1 for none, or undefined if the key means nothing here */
function indexAfterKey(key: string, index: number, count: number): number | undefined {
  if (key === "ArrowRight" || key === "ArrowDown") return (index + 1) % count;
  if (key === "ArrowLeft" || key === "ArrowUp") return (Math.max(index, 0) + count - 1) % count;
  if (key === "Home") return 0;
  if (key === "End") return count - 1;
  return key === "Escape" ? -1 : undefined;
}
