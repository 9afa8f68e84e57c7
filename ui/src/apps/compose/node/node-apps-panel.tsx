import type { AppNode } from "@pi-controller/apps/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import { useState } from "preact/hooks";
import { Button } from "../../../components/button.tsx";
import { ListTable } from "../../../components/list-table.tsx";
import { LoadedContent } from "../../../components/loaded-content.tsx";
import { Facts } from "../../../components/panel.tsx";
import { useMay } from "../../../context.ts";
import type { NodeProperties } from "../../../features/define-feature.ts";
import { StartedOperation } from "../../../operations/operation-panel.tsx";
import { AppBadge, AppName, lines, useApps } from "../parts.tsx";
import { portTexts } from "../texts.ts";
import { AdoptDialog } from "./adopt-dialog.tsx";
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
  const [project, setProject] = useState<string | null>(null);
  const [started, setStarted] = useState<OperationView | null>(null);
  return (
    <LoadedContent loaded={loaded}>
      {(report) => (
        <div class="stack app-table">
          <Readiness report={report} onChange={loaded.reload} />
          <Versions versions={report.versions} />
          {report.otherContainers.length > 0 && (
            <OtherContainers containers={report.otherContainers} onAdopt={setProject} />
          )}
          {project !== null && (
            <AdoptDialog
              node={node}
              project={project}
              onStarted={setStarted}
              onClose={() => setProject(null)}
            />
          )}
          {started !== null && <StartedOperation key={started.id} started={started} onEnd={loaded.reload} />}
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

interface ContainersProperties {
  readonly containers: AppNode["otherContainers"];
  readonly onAdopt: (project: string) => void;
}

function OtherContainers({ containers, onAdopt }: ContainersProperties) {
  const may = useMay();
  return (
    <div class="rows">
      <h3>Other containers</h3>
      <p class="muted">Pi-Controller did not start these, and leaves them alone unless you adopt them.</p>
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
        actions={({ project }) =>
          project &&
          may("create", "apps") && <Button text={`Adopt ${project}`} onClick={() => onAdopt(project)} />
        }
      />
    </div>
  );
}
