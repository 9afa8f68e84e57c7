import type { ClusterView } from "@pi-controller/clusters/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import type { ComponentChildren } from "preact";
import { ClusterBadge } from "../clusters/cluster-state.tsx";
import { clusterPath } from "../clusters/paths.ts";
import { LoadedContent } from "../components/loaded-content.tsx";
import { OperationList } from "../operations/operation-list.tsx";
import type { Loaded } from "../session/session-context.ts";

interface Properties {
  readonly title: string;
  /** The page with the details. */
  readonly href: string;
  /** Shown beside the title. */
  readonly figure?: string | undefined;
  readonly children: ComponentChildren;
}

/** One panel of the overview. */
export function Summary({ children, figure, href, title }: Properties) {
  return (
    <section class="panel summary" aria-label={title}>
      <div class="panel-title">
        <h2>
          <a href={href}>{title}</a>
        </h2>
        <span class="muted">{figure}</span>
      </div>
      {children}
    </section>
  );
}

/** The running operations, or else the last one. */
export function OperationsSummary({ loaded }: { readonly loaded: Loaded<readonly OperationView[]> }) {
  const running = loaded.value?.filter(({ endedAt }) => endedAt === null) ?? [];
  return (
    <Summary
      title="Operations"
      href="operations"
      figure={loaded.value === null ? undefined : `${running.length || "none"} running`}
    >
      <LoadedContent loaded={loaded}>
        {(all) => <OperationList operations={running.length > 0 ? running : all.slice(0, 1)} />}
      </LoadedContent>
    </Summary>
  );
}

export function ClustersSummary({ loaded }: { readonly loaded: Loaded<readonly ClusterView[]> }) {
  return (
    <Summary title="Clusters" href="clusters">
      <LoadedContent loaded={loaded}>
        {(clusters) =>
          clusters.length === 0 ? (
            <p class="muted">None yet. A cluster runs Kubernetes on the nodes that you choose.</p>
          ) : (
            <ul class="summary-rows">
              {clusters.map(({ id, nodes, state, summary, version }) => (
                <li key={id}>
                  <a href={clusterPath(id)}>{id}</a>
                  <ClusterBadge state={state} />
                  <small>
                    {state === "ready"
                      ? `${nodes.length} ${nodes.length === 1 ? "node" : "nodes"}, K3s ${version}`
                      : summary}
                  </small>
                </li>
              ))}
            </ul>
          )
        }
      </LoadedContent>
    </Summary>
  );
}
