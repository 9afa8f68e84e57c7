import {
  listAuditRecords,
  listMeshAuditRecords,
  type MeshAuditPage,
  meshAuditWarnings,
} from "@pi-controller/access/contract";
import { type AuditPage, type AuditRecord, membershipStateLabels } from "@pi-controller/schema";
import { Button } from "../../components/button.tsx";
import { Icon } from "../../components/icon.tsx";
import { ListTable } from "../../components/list-table.tsx";
import { LoadedContent } from "../../components/loaded-content.tsx";
import { Section } from "../../components/panel.tsx";
import { RequestFilter } from "../../components/toolbar.tsx";
import { formatMoment, formatTime } from "../../format/time.ts";
import { ALL, asChoices, fieldsOf, InlineSelect } from "../../forms/fields.tsx";
import { query, replaceQuery } from "../../route/location.ts";
import { useNameOf, useNodes, usePages, useSession } from "../../session/session-context.ts";
import { ALL_NODES, type AuditFilter, auditFilterOf, outcomes, queryOfFilter } from "./audit-filter.ts";

const PAGE_SIZE = 100;
/** The debounce delay for the filters. */
const SETTLE_MS = 250;

/** The audit log of one node, or of all. */
export function AuditSection() {
  const filter = auditFilterOf(query.value);
  const { node, actor, outcome, correlation } = filter;
  const log = usePages<AuditPage | MeshAuditPage>(
    (client, cursor, call) => {
      const asked = queryOfFilter(filter, cursor, PAGE_SIZE);
      return node === ALL_NODES
        ? client.call(listMeshAuditRecords, asked, call)
        : client.call(listAuditRecords, asked, call);
    },
    { dropOn: [node], readOn: [actor, outcome, correlation], settleMs: SETTLE_MS },
  );
  return (
    <Section
      title="Audit"
      lead="Each node records all changes and all refused requests. The records are chained, so that tampering is detected."
      actions={<Button text="Refresh" look="quiet" onClick={log.reload} />}
    >
      <Filters filter={filter} />
      <LoadedContent loaded={log}>
        {(page) => (
          <>
            {"chain" in page ? <Chain page={page} /> : <Warnings page={page} />}
            <Records page={page} />
          </>
        )}
      </LoadedContent>
      {log.more && <Button text="Show older records" look="quiet" onClick={log.loadMore} />}
    </Section>
  );
}

function Filters({ filter }: { readonly filter: AuditFilter }) {
  const others = useNodes()
    .filter(({ kind, self }) => kind === "peer" && !self)
    .sort((left, right) => (left.name < right.name ? -1 : 1))
    .map(
      ({ id, name, membership: { state } }) =>
        [id, state === "alive" ? name : `${name} (${membershipStateLabels[state]})`] as const,
    );
  const field = fieldsOf({ ...filter }, replaceQuery);
  return (
    <div class="toolbar">
      <InlineSelect
        label="Node"
        {...field("node")}
        choices={[["", "this node"], [ALL_NODES, "all nodes"], ...others]}
      />
      <InlineSelect label="Outcome" {...field("outcome")} choices={[ALL, ...asChoices(outcomes)]} />
      <input
        type="search"
        class="search"
        aria-label="Who"
        placeholder="User name"
        autoCapitalize="none"
        value={filter.actor}
        onInput={(event) => replaceQuery({ actor: event.currentTarget.value })}
      />
      <RequestFilter id={filter.correlation} onClear={() => replaceQuery({ correlation: null })} />
    </div>
  );
}

function Chain({ page }: { readonly page: AuditPage }) {
  const nameOf = useNameOf();
  const { intact, firstSequence, detail } = page.chain;
  return (
    <p class={intact ? "chain" : "chain warning"} role={intact ? undefined : "alert"}>
      <span class={`badge badge-${intact ? "alive" : "dead"}`}>
        <Icon name={intact ? "alive" : "dead"} /> {intact ? "chain intact" : "chain broken"}
      </span>{" "}
      Log of {nameOf(page.node)}, from record {firstSequence}. {detail}
    </p>
  );
}

function Warnings({ page }: { readonly page: MeshAuditPage }) {
  return (
    <>
      {meshAuditWarnings(page).map((text) => (
        <p key={text} class="warning" role="alert">
          {text}
        </p>
      ))}
    </>
  );
}

const outcomeBadges: Readonly<Record<AuditRecord["outcome"], string>> = {
  allowed: "alive",
  denied: "dead",
  failed: "suspect",
};

function Records({ page }: { readonly page: AuditPage | MeshAuditPage }) {
  const nameOf = useNameOf();
  const now = useSession().wallClock();
  return (
    <ListTable
      label="Audit records, newest first"
      rows={page.items}
      keyOf={({ node, sequence }) => `${node} ${sequence}`}
      empty={<p>No matching records.</p>}
      columns={[
        {
          label: "When",
          cell: ({ at, sequence }) => (
            <time dateTime={at} title={`${formatMoment(at)}, record ${sequence}`}>
              {formatTime(Date.parse(at), now)}
            </time>
          ),
        },
        ...("chain" in page ? [] : [{ label: "Node", cell: ({ node }: AuditRecord) => nameOf(node) }]),
        {
          label: "Who",
          cell: ({ actor, via, userId }) => (
            <>
              <b>{userId === null ? nameOf(actor) : actor}</b> <small>{via}</small>
            </>
          ),
        },
        { label: "What", cell: ({ action, target }) => <What action={action} target={target} /> },
        {
          label: "Outcome",
          cell: ({ outcome, detail }) => (
            <>
              <span class={`badge badge-${outcomeBadges[outcome]}`}>{outcome}</span> <small>{detail}</small>
            </>
          ),
        },
        { label: "From", cell: ({ address }) => <code>{address}</code> },
        {
          label: "Request",
          cell: ({ correlationId }) => (
            <a
              href={`events?correlation=${encodeURIComponent(correlationId)}`}
              title={`Events of request ${correlationId}`}
            >
              <code>{correlationId.slice(-8)}</code>
            </a>
          ),
        },
      ]}
    />
  );
}

function What({ action, target }: { readonly action: string; readonly target: string }) {
  const nameOf = useNameOf();
  return (
    <>
      {action} {target !== "" && <code title={target}>{nameOf(target)}</code>}
    </>
  );
}
