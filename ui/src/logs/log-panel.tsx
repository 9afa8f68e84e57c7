import type { NodeView } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { choicesOf, InlineSelect, useDraft } from "../forms/fields.tsx";
import { type LogFilter, levelLabels, sourceLabels, sourceOf } from "./log-filter.ts";
import { LogLines, PauseButton, SearchField } from "./log-lines.tsx";
import { useLog } from "./use-log.ts";

const sources = choicesOf({ peer: sourceLabels.peer, k3s: sourceLabels.k3s });

interface Properties {
  readonly node: NodeView;
  /** Leads to the node's other logs. */
  readonly link: ComponentChildren;
}

/** The live log of a node's peer or K3s. */
export function LogPanel({ link, node }: Properties) {
  const [filter, field] = useDraft<LogFilter>({ source: "peer", level: "info", search: "" });
  const [isPaused, setPaused] = useState(false);
  const view = useLog({
    filterKey: JSON.stringify([node.id, filter]),
    source: (client) => sourceOf(client, filter),
    nodes: [node],
    isPaused,
  });
  return (
    <section class="panel log-panel" aria-label="Log">
      <div class="panel-title">
        <h2>Log</h2>
        <PauseButton isPaused={isPaused} onChange={setPaused} />
      </div>
      <div class="toolbar">
        <InlineSelect label="Source" {...field("source")} choices={sources} />
        <InlineSelect label="Show" {...field("level")} choices={choicesOf(levelLabels)} />
        <SearchField {...field("search")} />
        {link}
      </div>
      <LogLines view={view} isMerged={false} empty="No log entries yet." />
    </section>
  );
}
