import { type AppView, getApp } from "@pi-controller/apps/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { LoadedContent } from "../../../components/loaded-content.tsx";
import { BackLink } from "../../../components/pages.tsx";
import { useMay } from "../../../context.ts";
import { LatestOperation } from "../../../operations/operation-panel.tsx";
import { useLatestOperation } from "../../../operations/use-operation.ts";
import { usePolled } from "../../../session/use-polled.ts";
import { AppLinks, useComposeChanges } from "../parts.tsx";
import { AppHeader } from "./app-header.tsx";
import { AppNotices } from "./app-notices.tsx";
import { BackupsPanel } from "./backups-panel.tsx";
import { DataPanel } from "./data-panel.tsx";
import { type AppDialog, AppDialogs } from "./dialogs.tsx";
import { LogPanel } from "./log-panel.tsx";
import { ManagePanel } from "./manage-panel.tsx";
import { MissingApp } from "./missing-app.tsx";
import { ServicesPanel } from "./services-panel.tsx";
import { ShellPanel } from "./shell-panel.tsx";
import { VariablesPanel } from "./variables-panel.tsx";

/** Measuring CPU and memory takes the node a moment. */
const POLL_EVERY_REFRESHES = 2;

export function AppPage({ name }: { readonly name: string }) {
  const changes = useComposeChanges(POLL_EVERY_REFRESHES);
  const loaded = usePolled((client, call) => client.call(getApp, { name }, call), changes);
  const latest = useLatestOperation(name, "app");
  const onStarted = (operation: OperationView) => {
    latest.replace(operation);
    loaded.reload();
    // The progress is at the top of the page.
    window.scrollTo(0, 0);
  };
  const isUnhealthy = loaded.value?.state === "unhealthy" || loaded.value?.state === "crashing";
  const progress = <LatestOperation latest={latest} onChange={loaded.reload} isUnhealthy={isUnhealthy} />;
  return (
    <>
      <BackLink href="apps" text="All apps" />
      {loaded.error?.code === "NOT_FOUND" ? (
        <>
          {latest.value?.endedAt === null ? (
            <h1>{name}</h1>
          ) : (
            <MissingApp name={name} onStarted={onStarted} />
          )}
          {progress}
        </>
      ) : (
        <LoadedContent loaded={loaded}>
          {(app) => (
            <Details app={app} onChange={loaded.reload} onStarted={onStarted}>
              {progress}
            </Details>
          )}
        </LoadedContent>
      )}
    </>
  );
}

interface DetailsProperties {
  readonly app: AppView;
  readonly onChange: () => void;
  readonly onStarted: (operation: OperationView) => void;
  /** The progress of its operation. */
  readonly children: ComponentChildren;
}

function Details({ app, onChange, onStarted, children }: DetailsProperties) {
  const may = useMay();
  const [dialog, setDialog] = useState<AppDialog | null>(null);
  return (
    <>
      <AppHeader app={app} onChange={onChange} onOpen={setDialog} />
      {app.urls.length > 0 && (
        <div class="app-address">
          <AppLinks urls={app.urls} />
        </div>
      )}
      <AppNotices app={app} onOpen={setDialog} />
      {children}
      {app.instances.map((instance) => (
        <ServicesPanel key={instance.node} app={app} instance={instance} onChange={onChange} />
      ))}
      {may("get", "app-contents", app.name) && <LogPanel app={app} />}
      {may("create", "app-contents", app.name) && <ShellPanel app={app} />}
      {may("get", "app-contents", app.name) &&
        app.instances
          .filter(({ state }) => state !== "unknown" && state !== "pending")
          .map((instance) => (
            <DataPanel
              key={`data ${instance.node}`}
              app={app}
              instance={instance}
              onChange={onChange}
              onStarted={onStarted}
            />
          ))}
      {may("create", "apps") &&
        app.instances.some(({ state }) => state !== "unknown" && state !== "pending") && (
          <VariablesPanel app={app} onStarted={onStarted} />
        )}
      <BackupsPanel app={app} onOpen={setDialog} onStarted={onStarted} />
      <ManagePanel app={app} onOpen={setDialog} />
      {dialog !== null && (
        <AppDialogs
          app={app}
          dialog={dialog}
          onChange={onChange}
          onStarted={onStarted}
          onClose={() => setDialog(null)}
        />
      )}
    </>
  );
}
