import type { AppNode } from "@pi-controller/apps/contract";
import { useState } from "preact/hooks";
import { Button } from "../../../components/button.tsx";
import { ListTable } from "../../../components/list-table.tsx";
import { LoadedContent } from "../../../components/loaded-content.tsx";
import { Facts } from "../../../components/panel.tsx";
import type { NodeProperties } from "../../../features/define-feature.ts";
import { AppBadge, AppName, lines, useApps } from "../parts.tsx";
import { portTexts } from "../texts.ts";
import { KeptData } from "./kept-data.tsx";
import { Readiness, useAppNode } from "./readiness.tsx";

const POLL_EVERY_REFRESHES = 15;

/** A node's apps and its Docker. Asking makes a node load the code for apps, so one without any is asked only on request. */
export function NodeAppsPanel({ node }: NodeProperties) {
  const all = useApps(POLL_EVERY_REFRESHES).value ?? [];
  const apps = all.filter(({ kind, nodes }) => kind === "compose" && nodes.includes(node.id));
  const [isRequested, setIsRequested] = useState(false);
  const isAlive = node.membership.state === "alive";
  const isShown = isAlive && (isRequested || apps.length > 0);
  if (!isAlive && apps.length === 0) return null;
  return (
    <section class="panel" aria-label="Apps">
      <div class="panel-title">
        <h2>Apps</h2>
        {!isShown && isAlive && (
          <Button text="Show Docker and kept data" onClick={() => setIsRequested(true)} />
        )}
      </div>
      {apps.length > 0 && (
        <ul class="app-cards">
          {apps.map((app) => (
            <li key={app.name}>
              <AppName app={app} />
              <AppBadge state={app.state} />
            </li>
          ))}
        </ul>
      )}
      {isShown && <Details node={node.id} />}
    </section>
  );
}

function Details({ node }: { readonly node: string }) {
  const loaded = useAppNode(node);
  return (
    <LoadedContent loaded={loaded}>
      {(report) => (
        <div class="stack app-table">
          <Readiness report={report} onChange={loaded.reload} />
          <Versions versions={report.versions} />
          {report.otherContainers.length > 0 && <OtherContainers containers={report.otherContainers} />}
          {report.keptData.length > 0 && <KeptData report={report} onChange={loaded.reload} />}
        </div>
      )}
    </LoadedContent>
  );
}

function Versions({ versions: { caddy, compose, docker, restic } }: Pick<AppNode, "versions">) {
  const programs = Object.entries({ Docker: docker, Compose: compose, Caddy: caddy, restic });
  return <Facts look="tiles" facts={programs.map(([name, version]) => [name, version ?? "not found"])} />;
}

function OtherContainers({ containers }: { readonly containers: AppNode["otherContainers"] }) {
  return (
    <div class="rows">
      <h3>Other containers</h3>
      <p class="muted">Pi-Controller did not start these, and never changes them.</p>
      <ListTable
        label="Other containers"
        rows={containers}
        keyOf={({ name }) => name}
        columns={[
          { label: "Name", cell: ({ name }) => <b>{name}</b> },
          { label: "Image", cell: ({ image }) => image },
          { label: "State", cell: ({ state }) => state },
          { label: "Ports", cell: ({ ports }) => lines(portTexts(ports)) },
        ]}
      />
    </div>
  );
}
