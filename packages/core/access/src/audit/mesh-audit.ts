// Merges the audit logs of all nodes, each of which checks the caller's right itself.
import type { Clock } from "@pi-controller/runtime";
import {
  type AuditPage,
  type AuditQuery,
  type AuditRecord,
  fieldError,
  MeshError,
  type NodeId,
  type UnansweredNode,
} from "@pi-controller/schema";
import type { MeshAuditPage, MeshAuditQuery } from "../contract/audit.ts";
import { reasonOf } from "../logins/other-nodes.ts";

export interface MeshAuditComponents {
  readonly members: { all(): readonly NodeId[]; nameOf(node: NodeId): string };
  readonly clock: Pick<Clock, "monotonic">;
  /** Reads one node's log for the caller. @throws MeshError */
  readonly read: (query: AuditQuery & { readonly node: NodeId }, timeoutMs: number) => Promise<AuditPage>;
}

/** Most nodes of a large mesh need a new connection, and a Pi manages only a few handshakes at once. */
export const MAX_PARALLEL_READS = 8;
const NODE_TIMEOUT_MS = 3_000;
/** No node is asked later, so that the answer comes before the client gives up. */
const DEADLINE_MS = 20_000;
/** The records that are requested from all nodes together, unless that leaves too few for each. */
const RECORDS_IN_ALL = 2_000;
const MIN_RECORDS_PER_NODE = 20;
/** The end of a node's id identifies it in a cursor. */
const KEY_LENGTH = 8;

/** One node's log, as far as it has been read. */
interface Log {
  readonly node: NodeId;
  /** Newest first. */
  unread: AuditRecord[];
  /** Where the next page continues in this log; undefined for its newest record. */
  cursor: string | undefined;
  hasMore: boolean;
  brokenChain?: string | undefined;
  failure?: UnansweredNode["reason"];
}

/**
 * Reads a page of all nodes' records, newest first by each node's clock. The records of one node keep their order, even if its
 * clock has jumped.
 *
 * @throws MeshError INVALID_ARGUMENT for an invalid cursor
 */
export async function readMeshAudit(
  { clock, members, read }: MeshAuditComponents,
  { cursor, limit, ...filter }: MeshAuditQuery,
): Promise<MeshAuditPage> {
  const places = parseCursor(cursor);
  const logs = members
    .all()
    .map((node): Log => ({ node, unread: [], cursor: places.get(keyOf(node)), hasMore: true }));
  const share = Math.min(limit, Math.max(MIN_RECORDS_PER_NODE, Math.ceil(RECORDS_IN_ALL / logs.length)));
  const endMs = clock.monotonic() + DEADLINE_MS;
  const refill = async (log: Log) => {
    try {
      if (clock.monotonic() > endMs) throw new MeshError("DEADLINE_EXCEEDED", "There is no time left to ask");
      const from = log.cursor === undefined ? {} : { cursor: log.cursor };
      const page = await read({ ...filter, ...from, limit: share, node: log.node }, NODE_TIMEOUT_MS);
      // A node must not speak for another.
      log.unread = page.items.slice(0, share).map((record) => ({ ...record, node: log.node }));
      log.hasMore = page.nextCursor !== null && log.unread.length > 0;
      log.brokenChain = page.chain.intact ? undefined : page.chain.detail;
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      log.failure = reasonOf(error);
      log.hasMore = false;
    }
  };
  const waiting = logs.values();
  const work = async () => {
    for (const log of waiting) await refill(log);
  };
  await Promise.all(Array.from({ length: MAX_PARALLEL_READS }, work));
  const items = await merge(logs, limit, refill);
  const named = ({ node }: Log) => ({ node, name: members.nameOf(node) });
  const byName = logs.toSorted((one, other) => (named(one).name < named(other).name ? -1 : 1));
  return {
    items,
    nextCursor: logs.some(({ hasMore, unread }) => hasMore || unread.length > 0) ? cursorOf(logs) : null,
    unanswered: byName.flatMap((log) =>
      log.failure === undefined ? [] : { ...named(log), reason: log.failure },
    ),
    brokenChains: byName.flatMap((log) =>
      log.brokenChain === undefined ? [] : { ...named(log), detail: log.brokenChain },
    ),
  };
}

async function merge(logs: readonly Log[], limit: number, refill: (log: Log) => Promise<void>) {
  const items: AuditRecord[] = [];
  const timeOf = (log: Log | undefined) => log?.unread[0]?.at ?? "";
  while (items.length < limit) {
    let [newest] = logs;
    for (const log of logs) if (timeOf(log) > timeOf(newest)) newest = log;
    const record = newest?.unread.shift();
    if (newest === undefined || record === undefined) break;
    items.push(record);
    newest.cursor = String(record.sequence);
    if (newest.unread.length === 0 && newest.hasMore && items.length < limit) await refill(newest);
  }
  return items;
}

function keyOf(node: NodeId): string {
  return node.slice(-KEY_LENGTH);
}

function cursorOf(logs: readonly Log[]): string {
  return logs
    .flatMap(({ cursor, node }) => (cursor === undefined ? [] : `${keyOf(node)}_${cursor}`))
    .join(".");
}

function parseCursor(cursor: string | undefined): ReadonlyMap<string, string> {
  return new Map(
    cursor?.split(".").map((part) => {
      const [, key, place] = /^([\w-]{1,8})_(\d{1,15})$/.exec(part) ?? [];
      if (key !== undefined && place !== undefined) return [key, place];
      throw fieldError("Invalid cursor", "cursor", "must be the nextCursor of an earlier page");
    }),
  );
}
