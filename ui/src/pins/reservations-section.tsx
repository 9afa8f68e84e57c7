import { shownHolder } from "@pi-controller/kubernetes/contract";
import type { GpioView } from "@pi-controller/pins/contract";
import { listReservations } from "@pi-controller/pins/contract";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { Section } from "../components/panel.tsx";
import { usePrincipal } from "../context.ts";
import { ALL, asChoices, fieldsOf, InlineSelect } from "../forms/fields.tsx";
import { query, replaceQuery } from "../route/location.ts";
import {
  useChanges,
  useDisplayNames,
  useLoaded,
  useNameOf,
  useNodes,
  useSession,
} from "../session/session-context.ts";
import { useSecond } from "../time/page-clock.ts";
import { pinsPath } from "./paths.ts";
import { HolderName, ObservedValue } from "./reservation-facts.tsx";
import {
  isHolder,
  nodesWithPins,
  parseReservationFilter,
  type ReservationFilter,
  reservationQuery,
  sortReservations,
} from "./selection.ts";
import { modeText, remainingMs, remainingText, valueText } from "./texts.ts";

const MAX_SHOWN = 500;
const POLL_EVERY_REFRESHES = 3;

/** The reservations of all nodes. */
export function ReservationsSection() {
  const session = useSession();
  const named = useDisplayNames();
  const filter = parseReservationFilter(query.value);
  const changes = useChanges(({ type }) => type.startsWith("gpio."), POLL_EVERY_REFRESHES);
  const loaded = useLoaded(
    async (client, call) => {
      const page = await client.call(
        listReservations,
        { ...reservationQuery(filter), limit: MAX_SHOWN },
        call,
      );
      return { ...page, receivedAt: session.monotonic() };
    },
    [filter.node, filter.namespace, filter.state, changes],
  );
  return (
    <Section title="Reservations" lead="All reserved pins and devices, and who is waiting for them.">
      <LoadedContent loaded={loaded}>
        {({ items, total, receivedAt }) => (
          <>
            <ReservationToolbar filter={filter} views={items} />
            {total > items.length && (
              <p class="warning">
                Showing {items.length} of {total}. Filter by node or namespace to see the others.
              </p>
            )}
            <ReservationTable views={sortReservations(items.map(named))} receivedAt={receivedAt} />
          </>
        )}
      </LoadedContent>
    </Section>
  );
}

interface Properties {
  readonly views: readonly GpioView[];
  readonly receivedAt: number;
}

function ReservationTable({ views, receivedAt }: Properties) {
  const principal = usePrincipal();
  const now = useSecond();
  return (
    <ListTable
      label="Reservations"
      rows={views}
      keyOf={({ id }) => id}
      empty={<p>No reservations yet. Choose a pin under Header to reserve it.</p>}
      columns={[
        {
          label: "Pin or device",
          cell: (view) => (
            <>
              <a href={pinsPath("pins", { node: view.node, resource: view.resource })}>{view.resource}</a>{" "}
              {shownHolder(view).name}
            </>
          ),
        },
        { label: "Node", cell: ({ nodeName }) => nodeName },
        {
          label: "Holder",
          cell: (view) => (
            <>
              <HolderName view={view} /> {isHolder(principal, view.holder) && <span class="tag">you</span>}
            </>
          ),
        },
        { label: "Namespace", cell: ({ namespace }) => namespace },
        { label: "Mode", cell: ({ mode }) => modeText(mode) },
        {
          label: "State",
          cell: (view) => <ReservationState view={view} leftMs={remainingMs(view, receivedAt, now)} />,
        },
        { label: "Value", cell: (view) => <Observed view={view} /> },
      ]}
    />
  );
}

function ReservationState({ view, leftMs }: { readonly view: GpioView; readonly leftMs: number | null }) {
  if (view.state === "waiting") {
    return (
      <>
        <span class="badge badge-suspect">waiting</span>{" "}
        <small>position {view.position ?? "unknown"} in the queue</small>
      </>
    );
  }
  return (
    <>
      <span class="badge badge-alive">reserved</span> <small>{remainingText(view, leftMs)}</small>
    </>
  );
}

function Observed({ view }: { readonly view: GpioView }) {
  const fault = (view.observed.value ?? view.observed.lastValue)?.fault ?? null;
  return (
    <>
      <ObservedValue view={view} />
      {view.pending !== null && (
        <small class="pending-value">{valueText(view.pending.value)} when the node is back</small>
      )}
      {fault !== null && <p class="problem">{fault}</p>}
    </>
  );
}

interface ReservationToolbarProperties {
  readonly filter: ReservationFilter;
  readonly views: readonly GpioView[];
}

/** The filters for the reservations, which are stored in the URL. */
function ReservationToolbar({ filter, views }: ReservationToolbarProperties) {
  const nameOf = useNameOf();
  const known = nodesWithPins(useNodes()).map(({ id }) => [id, nameOf(id)] as const);
  const ofViews = views.map(({ node, nodeName }) => [node, nodeName] as const);
  const named = filter.node === "" ? [] : [[filter.node, nameOf(filter.node)] as const];
  const nodeChoices = [...new Map([...named, ...ofViews, ...known])];
  const namespaces = new Set([...views.map(({ namespace }) => namespace), filter.namespace].filter(Boolean));
  const field = fieldsOf({ ...filter }, replaceQuery);
  return (
    <div class="toolbar">
      <InlineSelect label="Node" {...field("node")} choices={[ALL, ...nodeChoices]} />
      <InlineSelect
        label="Namespace"
        {...field("namespace")}
        choices={[ALL, ...asChoices([...namespaces].toSorted())]}
      />
      <InlineSelect
        label="State"
        {...field("state")}
        choices={[ALL, ["granted", "reserved"], ["waiting", "waiting"]]}
      />
    </div>
  );
}
