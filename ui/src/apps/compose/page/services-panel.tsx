import { type AppView, restartApp } from "@pi-controller/apps/contract";
import { Button } from "../../../components/button.tsx";
import { Icon, type IconLook } from "../../../components/icon.tsx";
import { ListTable } from "../../../components/list-table.tsx";
import { useClient, useMay } from "../../../context.ts";
import { formatBytes, formatPercent } from "../../../format/quantity.ts";
import { SubmissionError, useSubmission } from "../../../forms/submission.tsx";
import { useNameOf } from "../../../session/session-context.ts";
import { AppBadge, lines, NewerImageTag, NodeLink, WAITS_FOR_DOCKER } from "../parts.tsx";
import { type Instance, portTexts, type Service, serviceStateText } from "../texts.ts";

interface Properties {
  readonly app: AppView;
  readonly instance: Instance;
  readonly onChange: () => void;
}

/** The services of an app on one node. */
export function ServicesPanel({ app, instance: { node, problem, services, state }, onChange }: Properties) {
  const client = useClient();
  const title = `Services on ${useNameOf()(node)}`;
  const restarting = useSubmission(onChange);
  const mayRestart = useMay()("update", "apps", app.name) && state !== "stopped" && state !== "unknown";
  const restart = ({ name }: Service) => (
    <Button
      text="Restart"
      of={name}
      disabled={restarting.busy || app.operation !== null}
      onClick={() =>
        void restarting.run(() =>
          client.call(restartApp, { name: app.name, node, service: name }, WAITS_FOR_DOCKER),
        )
      }
    />
  );
  return (
    <section class="panel app-table" aria-label={title}>
      <div class="panel-title">
        <h2>
          Services on <NodeLink id={node} />
        </h2>
        {app.instances.length > 1 && <AppBadge state={state} />}
      </div>
      {problem !== null && app.instances.length > 1 && <p class="problem app-text">{problem}</p>}
      {state === "unknown" && services.length > 0 && <p class="muted">This is the node’s last report.</p>}
      <SubmissionError of={restarting} what="Restarting failed" />
      <ListTable
        label={title}
        rows={services}
        keyOf={({ name }) => name}
        empty="The node has reported no services."
        columns={[
          { label: "Service", cell: (service) => <ServiceName service={service} /> },
          {
            label: "State",
            cell: (service) => (
              <>
                <Icon {...lookOf(service, state)} /> {serviceStateText(service)}
              </>
            ),
          },
          { label: "Restarts", cell: ({ restarts }) => restarts },
          { label: "CPU", cell: ({ cpuPercent }) => cpuPercent !== null && formatPercent(cpuPercent / 100) },
          { label: "Memory", cell: ({ memoryBytes }) => memoryBytes !== null && formatBytes(memoryBytes) },
          { label: "Ports", cell: ({ ports }) => lines(portTexts(ports)) },
        ]}
        actions={mayRestart ? restart : undefined}
      />
    </section>
  );
}

function ServiceName({ service: { hasNewerImage, image, name } }: { readonly service: Service }) {
  return (
    <>
      <b>{name}</b> {hasNewerImage && <NewerImageTag />}
      <small>{image}</small>
    </>
  );
}

function lookOf({ exitCode, health, state }: Service, ofInstance: Instance["state"]): IconLook {
  if (ofInstance === "unknown") return { name: "unknown", tone: "muted" };
  if (ofInstance === "stopped" || (state === "exited" && exitCode === 0))
    return { name: "square", tone: "muted" };
  if (state === "exited" || state === "restarting" || health === "unhealthy")
    return { name: "dead", tone: "dead" };
  return state === "running" && health !== "starting"
    ? { name: "alive", tone: "alive" }
    : { name: "pause", tone: "muted" };
}
