import { PageHelp } from "../components/page-help.tsx";
import "./mesh.css";
import { type MeshView, membershipStateLabels, membershipStateSchema } from "@pi-controller/schema";
import { ClockPanel } from "../clock/clock-panel.tsx";
import { Icon } from "../components/icon.tsx";
import { ListTable } from "../components/list-table.tsx";
import { NoDataYet } from "../components/loaded-content.tsx";
import { NodeName } from "../components/node-name.tsx";
import { lazyPage } from "../components/pages.tsx";
import { CodeList, type Fact, Facts, Panel } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { Parts } from "../features/parts.tsx";
import { compareText } from "../format/names.ts";
import { formatBytes, formatMilliseconds } from "../format/quantity.ts";
import { formatMoment } from "../format/time.ts";
import { LocationPanel } from "../location/location-panel.tsx";
import { AddressPanel } from "../mesh-address/address-panel.tsx";
import { nodePath } from "../nodes/paths.ts";
import { useNameOf, useSession } from "../session/session-context.ts";
import { TimeZonePanel } from "../time-zone/time-zone-panel.tsx";
import { LeavePanel } from "./leave-panel.tsx";

const OtherKinds = lazyPage(async () => (await import("../resources/other-kinds.tsx")).OtherKinds, null);

export function MeshPage() {
  const { mesh } = useSession();
  const view = mesh.value?.value;
  if (view === undefined) return <NoDataYet />;
  return (
    <>
      <div class="title">
        <h1>
          Mesh settings, seen from <NodeName id={view.node} name={view.name} />
        </h1>
        <PageHelp />
      </div>
      <div class="columns">
        <Panel title="This node">
          <Facts facts={peerFacts(view)} />
        </Panel>
        <Panel title="Shared data">
          <Facts facts={stateFacts(view)} />
        </Panel>
      </div>
      <ClockPanel />
      <TimeZonePanel />
      <LocationPanel />
      <AddressPanel />
      <OtherKinds />
      <Parts select={(feature) => feature.meshPanels} properties={{}} />
      <Connections view={view} />
      <Discovery view={view} />
      <LeavePanel />
    </>
  );
}

function peerFacts(view: MeshView): readonly Fact[] {
  return [
    [
      "Name",
      <a key="name" href={nodePath(view.node)}>
        <NodeName id={view.node} name={view.name} />
      </a>,
    ],
    ["ID", <code key="id">{view.node}</code>],
    ["Version", view.version],
    ["Started", <Ago key="started" timestamp={view.startedAt} />],
    ["Clock", formatMoment(view.asOf)],
    ["Mesh addresses", <CodeList key="addresses" texts={view.addresses} />],
  ];
}

function stateFacts(view: MeshView): readonly Fact[] {
  const counts = membershipStateSchema.options
    .map((state) => `${view.counts[state]} ${membershipStateLabels[state]}`)
    .join(", ");
  return [
    ["Nodes", counts],
    [
      "Health score",
      view.localHealth === 0
        ? "good"
        : `${view.localHealth}: this node is slow, and waits longer before it reports others as down`,
    ],
    ["Mesh document", formatBytes(view.document.meshBytes)],
    // The count includes the mesh document.
    ["Node documents", `${view.document.documents - 1} (${formatBytes(view.document.nodeBytes)})`],
    ["Synced with other nodes", view.document.synced ? "yes" : "not since this node started"],
    ["Writes", view.document.refusal === null ? "saved" : `refused: ${view.document.refusal}`],
  ];
}

function Connections({ view }: { readonly view: MeshView }) {
  const nameOf = useNameOf();
  const sorted = view.connections.toSorted((one, other) => compareText(nameOf(one.node), nameOf(other.node)));
  return (
    <Panel title={`Connections (${sorted.length})`} label="Connections">
      {sorted.length === 0 ? (
        <p class="muted">This node has no connections to other nodes.</p>
      ) : (
        <ListTable
          label="Connections"
          rows={sorted}
          keyOf={({ node, address, openedAt }) => `${node} ${address} ${openedAt}`}
          keepsWords
          columns={[
            { label: "Node", cell: ({ node }) => <a href={nodePath(node)}>{nameOf(node)}</a> },
            {
              label: "Round trip",
              cell: ({ roundTripMs }) =>
                roundTripMs === null ? "not measured" : formatMilliseconds(roundTripMs),
            },
            { label: "Direction", cell: ({ direction }) => direction },
            { label: "Opened", cell: ({ openedAt }) => <Ago timestamp={openedAt} /> },
            { label: "Address", cell: ({ address }) => <code>{address}</code> },
          ]}
        />
      )}
    </Panel>
  );
}

function Discovery({ view }: { readonly view: MeshView }) {
  return (
    <Panel title="Discovery (mDNS)" label="Discovery">
      {view.discovery.length === 0 ? (
        <p class="muted">Off: this node only finds nodes given with --join.</p>
      ) : (
        <ul class="rows discovery">
          {view.discovery.map(({ interface: name, address, status, reason }) => (
            <li key={`${name} ${address}`}>
              <span class={`badge badge-${status === "active" ? "alive" : "dead"}`}>
                <Icon name={status === "active" ? "alive" : "dead"} /> {status}
              </span>
              <b>{name}</b> <code>{address}</code> <span>{reason}</span>
            </li>
          ))}
        </ul>
      )}
    </Panel>
  );
}
