import { headerOf } from "@pi-controller/hardware";
import {
  type GpioView,
  type Observed,
  type ReservationId,
  type ReservationRecord,
  reservationIdSchema,
} from "@pi-controller/hardware/schemas";
import { type CallContext, demand } from "@pi-controller/procedures";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import { reservationsCollection, reservationsIn } from "../collections.ts";
import type { GpioPage, GpioQuery } from "../contract/schemas/reservations.ts";
import type { OwnedReservation } from "../owner/pin-owner.ts";
import { gpioOf, parseResource, resourceText } from "../resources/resource-text.ts";
import { mayIn, remaining, withTimeout } from "./call-context.ts";
import type { DesiredValues } from "./desired-values.ts";
import { pinOwner } from "./owner-procedures.ts";
import type { PinStateCache } from "./pin-state-cache.ts";
import type { GpioUseCaseComponents } from "./ports.ts";

type Components = Pick<GpioUseCaseComponents, "procedures" | "network" | "nodes" | "documents" | "clock"> & {
  readonly desired: DesiredValues;
  readonly stateCache: PinStateCache;
};

type OwnerAnswer = ReadonlyMap<ReservationId, OwnedReservation>;

/** How long a page waits for the owners' observed state. */
const OBSERVED_WITHIN_MS = 500;
/** One reservation is worth waiting for a little longer. */
const ONE_WITHIN_MS = 2_000;
/** Limit on concurrent requests to owners. */
const MAX_ASKED = 32;
/** Limit on the reservations in one request to an owner. */
const MAX_IDS = 512;

/** Builds reservation views from the nodes' documents and their owners' live answers. */
export class ReservationViews {
  readonly #components: Components;

  constructor(components: Components) {
    this.#components = components;
  }

  /** As `GpioUseCases.list`. */
  async list(query: GpioQuery, context: CallContext): Promise<GpioPage> {
    const { requester } = context;
    demand(requester, { verb: "list", resource: "gpio", namespace: query.namespace ?? { any: true } });
    const isShown = mayIn(requester, { verb: "list", resource: "gpio" });
    const { nodes } = this.#components;
    // Read once per node, since every queue position is looked up in these records.
    const recordsOf = new Map(nodes.all().map((node) => [node, this.#recordsOf(node)]));
    const all = [...recordsOf].flatMap(([node, records]) =>
      records.flatMap((record) => (isShown(record.namespace) ? [{ node, record }] : [])),
    );
    const { items, total, nextCursor } = pageOf(all, query);
    const answers = await this.#askOwners(items, context);
    const views = items.flatMap(({ node, record }) => {
      const answer = answers.get(node);
      if (answer === undefined) return [this.ofRecord(node, record, recordsOf.get(node))];
      const owned = answer.get(record.id);
      // The owner has released it, but its document does not show that yet.
      return owned === undefined ? [] : [this.ofOwner(node, owned)];
    });
    return { items: views, total, nextCursor };
  }

  /** Implements `GpioUseCases.get` for a known owner. */
  async get(node: NodeId, id: ReservationId, context: CallContext): Promise<GpioView> {
    const asked = node === this.#components.network.self ? context : withTimeout(context, ONE_WITHIN_MS);
    try {
      const owned = (await this.#askOwner(node, [id], asked)).get(id);
      if (owned !== undefined) return this.ofOwner(node, owned);
    } catch (error) {
      const record = this.recordOf(node, id);
      if (!(error instanceof MeshError) || record === undefined) throw error;
      // A user who may not see it gets NOT_FOUND.
      const access = { verb: "get", resource: "gpio", namespace: record.namespace, name: id } as const;
      if (context.requester.refusal(access) === undefined) return this.ofRecord(node, record);
    }
    throw new MeshError("NOT_FOUND", `Reservation ${id} not found`);
  }

  /** Builds a view from the owner's live answer. */
  ofOwner(node: NodeId, { record, gpio, position, remainingMs, observed, asOf }: OwnedReservation): GpioView {
    const { stateCache, nodes } = this.#components;
    const current = stateCache.current(record.id, { observed, asOf }, nodes.stateOf(node));
    return this.#view(node, record, { gpio, position, remainingMs, observed: current });
  }

  /**
   * Builds a view from the owner's last record and the last reported pin state.
   *
   * @param records all of the node's records; looked up if omitted
   */
  ofRecord(node: NodeId, record: ReservationRecord, records = this.#recordsOf(node)): GpioView {
    const { stateCache, nodes } = this.#components;
    return this.#view(node, record, {
      gpio: gpioOf(record.resource),
      position: positionIn(records, record),
      remainingMs: null,
      observed: stateCache.unknown(record.id, nodes.stateOf(node)),
    });
  }

  /** Builds a view from the owner's last record and the pin state that it has just reported. */
  ofWrite(node: NodeId, record: ReservationRecord, observed: Observed, asOf: string): GpioView {
    const { stateCache, nodes } = this.#components;
    const current = stateCache.current(record.id, { observed, asOf }, nodes.stateOf(node));
    return { ...this.ofRecord(node, record), observed: current };
  }

  recordOf(node: NodeId, id: ReservationId): ReservationRecord | undefined {
    const record = this.#components.documents.node(node).collection(reservationsCollection).get(id);
    return record?.id === id ? record : undefined;
  }

  #recordsOf(node: NodeId): readonly ReservationRecord[] {
    return reservationsIn(this.#components.documents.node(node), node);
  }

  async #askOwner(node: NodeId, ids: readonly ReservationId[], context: CallContext): Promise<OwnerAnswer> {
    const found = await this.#components.procedures.call(pinOwner.list, { node, ids }, context);
    return new Map(found.map((owned) => [owned.record.id, owned]));
  }

  /** Queries a page's owners with limited concurrency and a shared deadline. Omits those that do not answer. */
  async #askOwners(page: readonly Placed[], context: CallContext): Promise<ReadonlyMap<NodeId, OwnerAnswer>> {
    const waiting = [...Map.groupBy(page, ({ node }) => node)];
    const answers = new Map<NodeId, OwnerAnswer>();
    const left = remaining(withTimeout(context, OBSERVED_WITHIN_MS), this.#components.clock);
    const worker = async () => {
      for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
        const [node, placed] = next;
        const ids = placed.slice(0, MAX_IDS).map(({ record }) => record.id);
        try {
          answers.set(node, await this.#askOwner(node, ids, left()));
        } catch (error) {
          if (!(error instanceof MeshError)) throw error;
        }
      }
    };
    await Promise.all(Array.from({ length: Math.min(MAX_ASKED, waiting.length) }, worker));
    return answers;
  }

  #view(
    node: NodeId,
    record: ReservationRecord,
    state: Pick<GpioView, "gpio" | "position" | "remainingMs" | "observed">,
  ): GpioView {
    const { desired, nodes } = this.#components;
    const { credentialId: _credentialId, requestKey: _, ...shown } = record;
    const { id } = record;
    return { ...shown, ...state, node, nodeName: nodes.nameOf(node), pending: desired.pendingOf(id, node) };
  }
}

interface Placed {
  readonly node: NodeId;
  readonly record: ReservationRecord;
}

/**
 * One page of the reservations that match, in the order of their ids.
 *
 * @throws MeshError INVALID_ARGUMENT naming `cursor` or `resource`
 */
function pageOf(
  all: readonly Placed[],
  { node, namespace, resource, name, state, limit, cursor }: GpioQuery,
): { readonly items: readonly Placed[]; readonly total: number; readonly nextCursor: string | null } {
  const canonical = resource === undefined ? undefined : canonicalResource(resource);
  if (cursor !== undefined && !reservationIdSchema.safeParse(cursor).success) {
    throw fieldError("Invalid query: cursor", "cursor", "must be the nextCursor of an earlier response");
  }
  const found = all.filter(
    ({ node: owner, record }) =>
      (node === undefined || owner === node) &&
      (namespace === undefined || record.namespace === namespace) &&
      (canonical === undefined || record.resource === canonical) &&
      (name === undefined || record.name === name) &&
      (state === undefined || record.state === state),
  );
  const rest = found
    .filter(({ record }) => cursor === undefined || record.id > cursor)
    .sort((one, other) => (one.record.id < other.record.id ? -1 : 1));
  const items = rest.slice(0, limit);
  const last = rest.length > items.length ? items.at(-1) : undefined;
  return { items, total: found.length, nextCursor: last?.record.id ?? null };
}

/** All 40-pin headers have the same pinout, so any board will do. */
const anyHeader = headerOf({ family: "pi-4", gpioChips: [] });

/**
 * The resource name as it appears in records.
 *
 * @throws MeshError INVALID_ARGUMENT naming `resource`
 */
function canonicalResource(text: string): string {
  return resourceText(parseResource(text, anyHeader));
}

/** The queue position according to the document: by priority, then first come. Null if granted. */
function positionIn(records: readonly ReservationRecord[], record: ReservationRecord): number | null {
  if (record.state === "granted") return null;
  const ahead = records.filter(
    (other) =>
      other.state === "waiting" &&
      other.resource === record.resource &&
      (other.priority > record.priority || (other.priority === record.priority && other.id < record.id)),
  );
  return ahead.length + 1;
}
