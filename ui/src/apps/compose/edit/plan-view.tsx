import type { AppPlan, NodePlan } from "@pi-controller/apps/contract";
import { ListTable } from "../../../components/list-table.tsx";
import { Facts, List } from "../../../components/panel.tsx";
import { useNameOf } from "../../../session/session-context.ts";
import { type ChooseMounts, MountsTable } from "../mounts-table.tsx";
import { lines } from "../parts.tsx";
import { backupText, portTexts, volumeText } from "../texts.ts";

const changeTexts = { add: "new", change: "changed", keep: "unchanged", remove: "removed" } as const;

interface Properties<Plan> {
  readonly plan: Plan;
  readonly onChoose?: ChooseMounts | undefined;
}

/** What deploying an app would do on each node, or why it is refused. */
export function PlanView({ plan, onChoose }: Properties<AppPlan>) {
  const { backup, isAccepted, nodes, remarks, urls, web } = plan;
  const nameOf = useNameOf();
  return (
    <div class="stack app-table app-text">
      {isAccepted && (
        <Facts
          facts={[
            ["Address", urls.join("\n") || "None, because the app has no web port"],
            web !== null && ["Web port", `${web.port} of ${web.service}`],
            ["Backups", backupText(backup, nameOf)],
          ]}
        />
      )}
      {nodes.map((each) => (
        <div key={each.node} class="rows">
          <h3>On {nameOf(each.node)}</h3>
          <NodePlanView plan={each} onChoose={onChoose} />
        </div>
      ))}
      {remarks.length > 0 && <List look="bullets" items={remarks} />}
    </div>
  );
}

function NodePlanView({ plan: { mounts, refusals, remarks, services }, onChoose }: Properties<NodePlan>) {
  const grants = services.flatMap(({ name, rootGrants }) => rootGrants.map((grant) => `${name}: ${grant}`));
  const hasDevices = services.some(({ devices }) => devices.length > 0);
  type Planned = NodePlan["services"][number];
  return (
    <>
      {refusals.length > 0 && (
        <div class="problem" role="alert">
          <List look="bullets" items={refusals.map(({ message }) => message)} />
        </div>
      )}
      {services.length > 0 && (
        <ListTable
          label="Services"
          rows={services}
          keyOf={({ name }) => name}
          columns={[
            {
              label: "Service",
              cell: ({ change, name }) => (
                <>
                  <b>{name}</b> <span class="tag">{changeTexts[change]}</span>
                </>
              ),
            },
            { label: "Image", cell: ({ image }) => image },
            { label: "Ports", cell: ({ ports }) => lines(portTexts(ports)) },
            {
              label: "Volumes",
              cell: ({ volumes }) => lines(volumes.map(volumeText)),
            },
            ...(hasDevices ? [{ label: "Devices", cell: ({ devices }: Planned) => lines(devices) }] : []),
          ]}
        />
      )}
      {mounts !== undefined && mounts.length > 1 && <MountsTable mounts={mounts} onChoose={onChoose} />}
      {grants.length > 0 && (
        <div class="warning rows">
          <p>
            <b>This app gets root on the node.</b> Deploy it only if you trust its images.
          </p>
          <List look="bullets" items={grants} />
        </div>
      )}
      {remarks.length > 0 && <List look="bullets" items={remarks} />}
    </>
  );
}
