import type { CallOptions } from "@pi-controller/client";
import { type AuditPage, type AuditRecord, MeshError } from "@pi-controller/schema";
import { useEffect, useState } from "preact/hooks";
import { Icon } from "../../components/icon.tsx";
import { ListTable } from "../../components/list-table.tsx";
import { LoadedContent } from "../../components/loaded-content.tsx";
import { Section } from "../../components/panel.tsx";
import { formatMoment, formatTime } from "../../format/time.ts";
import { query, replaceQuery } from "../../route/location.ts";
import { useNameOf, useSession } from "../../session/session-context.ts";
import { type AuditFilter, auditFilterOf, queryOfFilter } from "./audit-filter.ts";

/** Who did what, and what was refused, on one node. */
export function AuditSection() {
  const filter = auditFilterOf(query.value);
  const log = useAuditLog(filter);
  return (
    <Section
      title="Audit"
      lead="Each node records all changes and all refused requests. The records are chained, so that tampering is detected."
      actions={
        <button type="button" class="quiet" onClick={log.reload}>
          Refresh
        </button>
      }
    >
      <Filters filter={filter} />
      <LoadedContent loaded={{ value: log.page, error: log.error, reload: log.reload }}>
        {(page) => (
          <>
            <Chain page={page} />
            <Records page={page} />
          </>
        )}
      </LoadedContent>
      {log.more && (
        <button type="button" class="quiet" onClick={log.loadMore}>
          Show older records
        </button>
      )}
    </Section>
  );
}

function Filters({ filter }: { readonly filter: AuditFilter }) {
  const nodes = useSession().nodes.value?.value ?? [];
  const peers = nodes
    .filter(({ kind }) => kind === "peer")
    .sort((left, right) => (left.name < right.name ? -1 : 1));
  return (
    <div class="toolbar">
      <label>
        Node{" "}
        <select value={filter.node} onChange={(event) => replaceQuery({ node: event.currentTarget.value })}>
          <option value="">this node</option>
          {peers
            .filter(({ self }) => !self)
            .map(({ id, name, membership }) => (
              <option key={id} value={id}>
                {membership.state === "alive" ? name : `${name} (${membership.state})`}
              </option>
            ))}
        </select>
      </label>
      <label>
        Outcome{" "}
        <select
          value={filter.outcome}
          onChange={(event) => replaceQuery({ outcome: event.currentTarget.value })}
        >
          <option value="">all</option>
          <option value="allowed">allowed</option>
          <option value="denied">denied</option>
          <option value="failed">failed</option>
        </select>
      </label>
      <input
        type="search"
        class="search"
        aria-label="Who"
        placeholder="User name"
        autoCapitalize="none"
        value={filter.actor}
        onInput={(event) => replaceQuery({ actor: event.currentTarget.value })}
      />
      {filter.correlation !== "" && (
        <span class="filter-chip">
          Request <code>{filter.correlation}</code>
          <button type="button" class="quiet" onClick={() => replaceQuery({ correlation: null })}>
            Show all
          </button>
        </span>
      )}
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

const outcomeBadges: Readonly<Record<AuditRecord["outcome"], string>> = {
  allowed: "alive",
  denied: "dead",
  failed: "suspect",
};

function Records({ page }: { readonly page: AuditPage }) {
  const nameOf = useNameOf();
  const now = useSession().wallClock();
  return (
    <ListTable
      label="Audit records, newest first"
      rows={page.items}
      keyOf={({ sequence }) => String(sequence)}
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

const PAGE_SIZE = 100;
const MAX_LOADED = 2000;
/** What is typed is asked for once it rests. */
const SETTLE_MS = 250;

interface AuditLog {
  /** All that was read so far, as one page; null before the first answer. */
  readonly page: AuditPage | null;
  readonly error: MeshError | null;
  readonly more: boolean;
  readonly loadMore: () => void;
  readonly reload: () => void;
}

/** The audit log of a node, newest first, page after page. */
function useAuditLog(filter: AuditFilter): AuditLog {
  const session = useSession();
  const [page, setPage] = useState<AuditPage | null>(null);
  const [error, setError] = useState<MeshError | null>(null);
  const [round, setRound] = useState(0);
  const { node, actor, outcome, correlation } = filter;

  const read = async (cursor: string | null, call: CallOptions) => {
    try {
      const answer = await session.client.audit.list(queryOfFilter(filter, cursor, PAGE_SIZE), call);
      setError(null);
      setPage((before) => {
        if (cursor === null) return answer;
        // Older ones that come after the filter has changed belong to nothing any more.
        if (before?.nextCursor !== cursor) return before;
        return { ...answer, items: [...before.items, ...answer.items].slice(0, MAX_LOADED) };
      });
    } catch (caught) {
      if (!(caught instanceof MeshError)) throw caught;
      if (caught.code !== "CANCELLED") setError(caught);
    }
  };

  useEffect(() => setPage(null), [node]);
  useEffect(() => {
    const cancelled = new AbortController();
    const timer = setTimeout(() => void read(null, { signal: cancelled.signal }), SETTLE_MS);
    return () => {
      clearTimeout(timer);
      cancelled.abort();
    };
  }, [session, node, actor, outcome, correlation, round]);

  const cursor = page?.nextCursor ?? null;
  return {
    page,
    error,
    more: cursor !== null && (page?.items.length ?? 0) < MAX_LOADED,
    loadMore: () => void read(cursor, {}),
    reload: () => setRound(round + 1),
  };
}
