import { isOffValue } from "@pi-controller/hardware/schemas";
import {
  type CallContext,
  type Implementation,
  implement,
  type StreamReader,
} from "@pi-controller/procedures";
import { sampleNodeId as nodeId } from "@pi-controller/runtime/testing";
import { type Access, MeshError, type NodeId } from "@pi-controller/schema";
import type { GpioChange, GpioQuery, GpioView, ReservationRequest, StopList } from "../contract/index.ts";
import {
  getPinPolicy,
  listPinQuotas,
  removePinQuota,
  setPinPolicy,
  setPinQuota,
} from "../contract/safety.ts";
import type { GpioUseCases } from "../use-cases.ts";
import { emergencyStop, gpioView, nodeGpio, policy, quotaView, TOKEN } from "./gpio-samples.ts";

/** A subscriber to a node's changes. */
export interface MemoryFollower extends StreamReader<GpioChange> {
  readonly context: CallContext;
  closed: boolean;
}

/**
 * In-memory GPIO use cases for edge tests: realistic responses and errors, but no pins. Node 9 is unreachable, and
 * numbers from 90 up do not exist.
 */
export class MemoryGpio implements GpioUseCases {
  readonly #reservations = new Map<string, GpioView>();
  #stops: StopList = { mesh: [], nodes: [], unconfirmed: [], unprotected: [] };
  /** The mutating calls so far, with their contexts. */
  readonly changes: { readonly name: string; readonly context: CallContext; readonly input: unknown }[] = [];
  readonly followers: MemoryFollower[] = [];
  readonly turnsOff: GpioUseCases["turnsOff"] = ({ id, value }) => {
    const view = this.#reservations.get(id);
    return view !== undefined && isOffValue(view, value);
  };

  constructor() {
    for (const number of [0, 1, 2]) this.#reservations.set(gpioView(number).id, gpioView(number));
  }

  put(view: GpioView): void {
    this.#reservations.set(view.id, view);
  }

  async list({ limit, cursor = "0" }: GpioQuery) {
    const start = Number(cursor);
    if (!Number.isSafeInteger(start) || start < 0) throw new MeshError("INVALID_ARGUMENT", "Invalid cursor");
    const all = [...this.#reservations.values()];
    const end = start + limit;
    return {
      items: all.slice(start, end),
      total: all.length,
      nextCursor: end < all.length ? `${end}` : null,
    };
  }

  async get(id: string, context: CallContext) {
    const view = this.#reservations.get(id);
    if (view === undefined) throw new MeshError("NOT_FOUND", `There is no reservation ${id}`);
    demand(context, { verb: "get", resource: "gpio", namespace: view.namespace, name: id });
    return view;
  }

  async reserve(request: ReservationRequest, context: CallContext) {
    const { node, waitMs, preempt: _preempt, keep = request.ttlMs === null, ...terms } = request;
    demand(context, { verb: "create", resource: "gpio", namespace: request.namespace });
    this.#change("reserve", context, request);
    this.#reach(node);
    const holder = [...this.#reservations.values()].find(
      (each) => each.node === node && each.resource === request.resource,
    );
    if (holder !== undefined && waitMs === 0) {
      throw new MeshError("ALREADY_EXISTS", `${holder.holder.userName} holds ${holder.resource}`);
    }
    const granted = gpioView(3 + this.#reservations.size);
    const { userName, userId } = context.requester;
    const common = { ...granted, ...terms, node, keep, holder: { userName, userId } };
    const view: GpioView =
      holder === undefined
        ? common
        : { ...common, state: "waiting", token: null, grantedAt: null, expiresAt: null, position: 1 };
    this.#reservations.set(view.id, view);
    return view;
  }

  async write(...[id, { token, value, applyWithinMs }, context]: Parameters<GpioUseCases["write"]>) {
    const view = await this.#held("write", id, token, context, value);
    if (view.node !== nodeId(9)) return view;
    if (applyWithinMs === undefined) this.#reach(view.node);
    const time = "2026-11-21T10:00:00.000Z";
    return { ...view, pending: { token, value, writtenAt: time, applyBefore: time } };
  }

  async batch(...[{ writes }, context]: Parameters<GpioUseCases["batch"]>) {
    this.#change("batch", context, writes);
    const results = writes.map(({ id }) => {
      const view = this.#reservations.get(id);
      const { namespace = "default" } = view ?? {};
      const detail = context.requester.refusal({ verb: "update", resource: "gpio", namespace, name: id });
      if (detail !== undefined) {
        return { id, ok: false, observed: null, error: { code: "PERMISSION_DENIED", detail } };
      }
      return view === undefined
        ? { id, ok: false, observed: null, error: { code: "NOT_FOUND", detail: `There is no ${id}` } }
        : { id, ok: true, observed: view.observed.value, error: null };
    });
    return { results };
  }

  async renew(...[id, { token }, context]: Parameters<GpioUseCases["renew"]>) {
    await this.#held("renew", id, token, context);
    return { id, token, remainingMs: 60_000 };
  }

  async setMode(...[id, { mode, token }, context]: Parameters<GpioUseCases["setMode"]>) {
    return { ...(await this.#held("setMode", id, token, context)), mode };
  }

  async transfer(...[id, { token, to }, context]: Parameters<GpioUseCases["transfer"]>) {
    const view = await this.#held("transfer", id, token, context);
    return { ...view, token: "3.18", holder: { userName: to, userId: null } };
  }

  async release(...[id, options, context]: Parameters<GpioUseCases["release"]>) {
    const verb = options.force === "true" ? "revoke" : "delete";
    const { namespace = "default" } = this.#reservations.get(id) ?? {};
    demand(context, { verb, resource: "gpio", namespace, name: id });
    this.#change("release", context, { id, ...options });
    this.#reservations.delete(id);
  }

  async i2c(...[id, { token, operations }, context]: Parameters<GpioUseCases["i2c"]>) {
    await this.#held("i2c", id, token, context);
    return { results: operations.map(({ op }) => (op.startsWith("read") ? [0x42] : null)) };
  }

  async spi(...[id, { token, transfers }, context]: Parameters<GpioUseCases["spi"]>) {
    await this.#held("spi", id, token, context);
    return { results: transfers.map(({ bytes }) => bytes) };
  }

  async scan(node: NodeId, bus: number, context: CallContext) {
    this.#change("scan", context, { node, bus });
    this.#reach(node);
    return { node, bus, addresses: [0x48], asOf: "2026-11-21T10:00:00.000Z" };
  }

  async node(node: NodeId) {
    this.#reach(node);
    return nodeGpio(node);
  }

  stops() {
    return this.#stops;
  }

  async stop(...[node, request, context]: Parameters<GpioUseCases["stop"]>) {
    this.#change("stop", context, { node, ...request });
    const stop = { ...emergencyStop(1), reason: request.reason };
    this.#stops =
      node === null
        ? { ...this.#stops, mesh: [stop], unconfirmed: [nodeId(9)] }
        : { ...this.#stops, nodes: [{ node, nodeName: "pi-1", stops: [stop] }] };
    return this.#stops;
  }

  async clear(...[node, context]: Parameters<GpioUseCases["clear"]>) {
    this.#change("clear", context, { node });
    this.#stops = { ...this.#stops, ...(node === null ? { mesh: [] } : { nodes: [] }), unconfirmed: [] };
    return this.#stops;
  }

  async watch() {
    return { cursor: "1", changes: [], coalesced: 0 };
  }

  /** Replaces `Procedures.follow`; the test supplies the changes. */
  follow(
    _: unknown,
    query: { readonly node?: NodeId },
    context: CallContext,
    reader: StreamReader<GpioChange>,
  ) {
    this.#reach(query.node ?? nodeId(0));
    const follower: MemoryFollower = { ...reader, context, closed: false };
    this.followers.push(follower);
    reader.tell({ kind: "hello", node: query.node ?? nodeId(0) });
    return {
      close() {
        follower.closed = true;
      },
    };
  }

  async #held(
    name: string,
    id: string,
    token: string,
    context: CallContext,
    input?: unknown,
  ): Promise<GpioView> {
    const view = await this.get(id, context);
    this.#change(name, context, input ?? { id, token });
    if (token !== TOKEN) throw new MeshError("ABORTED", `The token ${token} is not that of the grant`);
    return view;
  }

  #change(name: string, context: CallContext, input: unknown): void {
    this.changes.push({ name, context, input });
  }

  #reach(node: NodeId): void {
    if (node === nodeId(9)) throw new MeshError("UNAVAILABLE", "pi-9 cannot be reached");
    if (node >= nodeId(90)) throw new MeshError("NOT_FOUND", `There is no node ${node}`);
  }
}

function demand({ requester }: CallContext, access: Access): void {
  const reason = requester.refusal(access);
  if (reason !== undefined) throw new MeshError("PERMISSION_DENIED", reason);
}

/** Quotas and the policy for edge tests. The namespace `default` has a quota. */
export function memoryLimits(): Implementation[] {
  const quotas = new Map([["default", quotaView("default")]]);
  let current = policy;
  return [
    implement(listPinQuotas, () => ({ items: [...quotas.values()] })),
    implement(setPinQuota, (quota) => {
      const view = { ...quotaView(quota.namespace), ...quota };
      quotas.set(quota.namespace, view);
      return view;
    }),
    implement(removePinQuota, ({ namespace }) => void quotas.delete(namespace)),
    implement(getPinPolicy, () => current),
    implement(setPinPolicy, (given) => {
      current = given;
      return given;
    }),
  ];
}
