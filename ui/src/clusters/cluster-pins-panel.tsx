import type { ClusterView } from "@pi-controller/clusters/contract";
import {
  type ClusterPin,
  type ClusterPinQuota,
  type ClusterPins,
  listClusterPins,
} from "@pi-controller/kubernetes/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { CopyField } from "../components/copy-field.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { List, Panel } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { nodePath } from "../nodes/paths.ts";
import { pinsPath } from "../pins/paths.ts";
import { useChanges, useLoaded } from "../session/session-context.ts";
import { ClusterBadge } from "./cluster-state.tsx";

/** No mesh event reports that an object is waiting for a pin, so the list is also polled. */
const POLL_EVERY_REFRESHES = 3;
const INITIAL_ROWS = 20;

const MANIFEST = `apiVersion: hardware.pi-controller.io/v1
kind: GPIOPin
metadata: { name: lamp }
spec:
  pin: GPIO17
  mode: output
  state: high
`;

/** The Kubernetes objects in a cluster that hold pins or are waiting for them. */
export function ClusterPinsPanel({ cluster }: { readonly cluster: ClusterView }) {
  const { id } = cluster;
  const changes = useChanges(({ type }) => type.startsWith("gpio."), POLL_EVERY_REFRESHES);
  const loaded = useLoaded((client, call) => client.call(listClusterPins, { id }, call), [id, changes]);
  return (
    <Panel title="Pins" manual="guides/kubernetes">
      <LoadedContent loaded={loaded}>
        {(pins) => (
          <>
            {pins.total === 0 ? <FirstPin /> : <Pins cluster={cluster} pins={pins} />}
            {pins.quotas.length > 0 && <Quotas quotas={pins.quotas} />}
          </>
        )}
      </LoadedContent>
    </Panel>
  );
}

function FirstPin() {
  return (
    <>
      <p>
        Nothing in this cluster uses pins yet. To switch one on, save this as <code>lamp.yaml</code> and run{" "}
        <code>kubectl apply -f lamp.yaml</code>:
      </p>
      <CopyField label="GPIOPin manifest" text={MANIFEST} autoFocus={false} />
    </>
  );
}

function Pins({ cluster, pins }: { readonly cluster: ClusterView; readonly pins: ClusterPins }) {
  const { items, total } = pins;
  const [showsAll, setShowsAll] = useState(false);
  const shown = showsAll ? items : items.slice(0, INITIAL_ROWS);
  return (
    <>
      <ListTable
        label="Cluster pins"
        rows={shown}
        keyOf={({ kind, name, namespace }) => `${kind} ${namespace}/${name}`}
        columns={[
          {
            label: "Object",
            cell: ({ kind, name, namespace, pods }) => (
              <>
                {name}{" "}
                <small>
                  {kind} in {namespace}
                  {pods.length > 0 && `, for pod ${pods.join(", ")}`}
                </small>
              </>
            ),
          },
          { label: "Pin or device", cell: (pin) => <Resources pin={pin} /> },
          {
            label: "Node",
            cell: ({ kubeName, node }) =>
              node === null ? (
                <span class="muted">{kubeName ?? "none"}</span>
              ) : (
                <a href={nodePath(node)}>
                  {cluster.nodes.find((each) => each.node === node)?.name ?? kubeName}
                </a>
              ),
          },
          {
            label: "State",
            cell: ({ message, since, state }) => (
              <>
                <ClusterBadge state={state} />{" "}
                <small>
                  <Ago timestamp={since} />
                </small>
                {message !== null && <p class="problem">{message}</p>}
              </>
            ),
          },
        ]}
      />
      {shown.length < items.length && (
        <Button text={`Show all ${items.length}`} onClick={() => setShowsAll(true)} />
      )}
      {showsAll && items.length < total && (
        <p class="warning">
          Showing {items.length} of {total}. List the others with kubectl.
        </p>
      )}
    </>
  );
}

function Resources({ pin: { node, resources, state } }: { readonly pin: ClusterPin }) {
  if (resources.length === 0) return <span class="muted">any suitable pin</span>;
  return (
    <>
      {resources.map((resource, index) => (
        <span key={resource}>
          {index > 0 && ", "}
          {node === null || state === "pending" ? (
            resource
          ) : (
            <a href={pinsPath("pins", { node, resource })}>{resource}</a>
          )}
        </span>
      ))}
    </>
  );
}

const limitTexts: Readonly<Record<string, string>> = {
  gpiopins: "GPIOPins",
  pwmcontrollers: "PWMControllers",
  i2cdevices: "I2CDevices",
  spidevices: "SPIDevices",
  "power-budget": "Power",
};

function limitText({ hard, resource, used }: ClusterPinQuota["limits"][number]): string {
  return `${limitTexts[resource] ?? resource}: ${used ?? "unknown"} of ${hard}`;
}

function Quotas({ quotas }: { readonly quotas: readonly ClusterPinQuota[] }) {
  return (
    <>
      <h3>Pin quotas</h3>
      <ListTable
        label="Cluster quotas"
        rows={quotas}
        keyOf={({ name, namespace }) => `${namespace}/${name}`}
        columns={[
          { label: "Namespace", cell: ({ namespace }) => namespace },
          { label: "Quota", cell: ({ name }) => name },
          {
            label: "Used",
            cell: ({ limits }) => <List look="plain" items={limits.map(limitText)} />,
          },
        ]}
      />
    </>
  );
}
