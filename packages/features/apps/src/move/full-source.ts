// A move from a node whose disk is full. That node cannot store the operation, so the destination runs all steps, and asks it directly.
import { answerRequest, askPeer, type IncomingRequest, peerMethod } from "@pi-controller/mesh";
import type { StepContext } from "@pi-controller/operations";
import { forwardedError } from "@pi-controller/procedures";
import { errorMessage, SingleTimer, unlessLate } from "@pi-controller/runtime";
import { MeshError, MINUTE_MS, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { appNameSchema } from "../contract/index.ts";
import type { NodeComponents } from "../node/components.ts";
import { isHeld } from "../node/local-apps.ts";
import type { Supervisor } from "../node/supervisor.ts";
import type { allowDeparture } from "../node-procedures.ts";
import { appRecordSchema, copyOn } from "../records.ts";
import { isUnwritable } from "../unwritable.ts";

const TIMEOUT_MS = 30_000;
/** Shorter than the timeout. The destination asks again. */
const ANSWER_WITHIN_MS = 20_000;
/** As long as an operation waits for a node. */
const HOLD_LEASE_MS = 10 * MINUTE_MS;

const departMethod = peerMethod({
  name: "apps.depart",
  input: z.object({
    name: appNameSchema,
    /** That of the hand-over, which tells this move from an earlier attempt. */
    version: z.int(),
    question: z.enum(["apps.bundle", "apps.export", "apps.hold", "apps.hand-over", "apps.give-back"]),
    payload: z.unknown(),
  }),
  output: z.unknown(),
});
/** The payload of `apps.give-back`. `record` would have completed the move. */
const giveBackSchema = z.object({ fallback: appRecordSchema, record: appRecordSchema });
type Request = z.infer<typeof departMethod.input>;
type Permission = z.infer<typeof allowDeparture.input>;

/** Replaces `StepContext.ask` on the destination. */
export function askFullSource(
  { network, nodes }: Pick<NodeComponents, "network" | "nodes">,
  move: Pick<Request, "name" | "version">,
): StepContext["ask"] {
  return (node, question, payload) => {
    const request = { ...move, question: question as Request["question"], payload };
    return askPeer(network, node, departMethod, request, { timeoutMs: TIMEOUT_MS }).catch(
      (error: unknown) => {
        throw forwardedError(error, nodes.nameOf(node));
      },
    );
  };
}

export interface FullSourceComponents extends NodeComponents {
  readonly supervisor: Supervisor;
  readonly moves: {
    requireUnchanged(move: Pick<Permission, "fallback" | "name"> & { handOverVersion: number }): string;
    filesOf(name: string): unknown;
    sendData(name: string, payload: unknown): Promise<boolean>;
    endTransfers(name: string): void;
  };
}

interface Departure extends Permission {
  /** Resolves to end the hold. */
  readonly released: PromiseWithResolvers<void>;
  /** Calls the move off if the destination falls silent while the app is held. */
  readonly lease: SingleTimer;
  held?: Promise<void>;
  handedOver?: Promise<void>;
}

/**
 * The source's side. It keeps the move in memory, so a restart before the hand-over calls it off. The hand-over needs one
 * durable write, of the copy's mode, which the helper makes in place.
 */
export class FullSource {
  readonly #components: FullSourceComponents;
  /** By app. */
  readonly #departures = new Map<string, Departure>();

  constructor(components: FullSourceComponents) {
    this.#components = components;
  }

  stop(): void {
    for (const departure of this.#departures.values()) this.#end(departure);
  }

  /** The documents know only how their last write went, which may be days ago. */
  async isDiskFull(): Promise<boolean> {
    const { apps, documents } = this.#components;
    return documents.status().isFull || apps.checkWritable().then(() => false, isUnwritable);
  }

  /** Lets the node that the hand-over names take the app. Call it only for a user who may move it. @throws MeshError ABORTED */
  allow(permission: Permission): null {
    const { apps, clock } = this.#components;
    const { name } = permission;
    this.#requireUnchanged(permission);
    if (isHeld(apps.get(name)))
      throw new MeshError("ABORTED", `Another operation is changing app ${name} on this node`);
    const earlier = this.#departures.get(name);
    if (earlier !== undefined) this.#end(earlier);
    const lease = new SingleTimer(clock, () => this.#end(departure));
    const departure: Departure = { ...permission, lease, released: Promise.withResolvers() };
    this.#departures.set(name, departure);
    return null;
  }

  answer({ from, payload }: IncomingRequest): Promise<Uint8Array> {
    return answerRequest(departMethod, payload, async (request) => this.#answer(request, from));
  }

  async #answer({ name, payload, question, version }: Request, from: NodeId): Promise<unknown> {
    const { moves, nodes, registry } = this.#components;
    const departure = this.#departures.get(name);
    if (departure === undefined && question === "apps.give-back" && (await this.#takeBack(payload, from)))
      return true;
    if (departure?.handOver.version !== version || copyOn(departure.handOver, from) === undefined)
      throw new MeshError("ABORTED", `${nodes.nameOf(nodes.self)} has called off the move of app ${name}`);
    if (question === "apps.give-back") {
      registry.remember(departure.fallback);
      this.#end(departure);
      return true;
    }
    if (question === "apps.hand-over")
      return this.#hasEnded(name, (departure.handedOver ??= this.#handOver(departure)));
    this.#requireUnchanged(departure);
    if (question === "apps.hold") departure.held ??= this.#hold(departure);
    if (departure.held !== undefined) departure.lease.set(HOLD_LEASE_MS);
    if (question === "apps.bundle") return moves.filesOf(name);
    return question === "apps.export" ? moves.sendData(name, payload) : this.#hasEnded(name, departure.held);
  }

  /** After a restart the copy may still be fenced, and only signatures show who the destination was. @returns whether they do */
  async #takeBack(payload: unknown, from: NodeId): Promise<boolean> {
    const { registry } = this.#components;
    const given = giveBackSchema.safeParse(payload).data;
    if (given === undefined) return false;
    const { fallback, record } = given;
    const isDestination =
      record.name === fallback.name &&
      record.version > fallback.version &&
      copyOn(record, from) !== undefined;
    if (!isDestination) return false;
    for (const each of [record, fallback]) if (!(await registry.isSigned(each))) return false;
    registry.remember(fallback);
    return true;
  }

  /** Keeps the app's lock, so that nothing starts it before it is released. @returns once it has stopped */
  #hold(departure: Departure): Promise<void> {
    const { apps, root, supervisor, tasks } = this.#components;
    const { name, released } = departure;
    const stopped = Promise.withResolvers<void>();
    apps
      .exclusively(name, async () => {
        const copy = this.#requireUnchanged(departure);
        await tasks.cancelBackups(name);
        await root.setAppMode({ app: name, copy, mode: "held" });
        stopped.resolve();
        await released.promise;
      })
      .catch(stopped.reject)
      .finally(() => supervisor.recheck(name));
    return stopped.promise;
  }

  /** From here on this node runs the app again only if the destination gives it back. */
  async #handOver(departure: Departure): Promise<void> {
    const { apps, registry, supervisor } = this.#components;
    if (departure.held === undefined) throw new MeshError("ABORTED", `App ${departure.name} is not stopped`);
    await departure.held;
    this.#requireUnchanged(departure);
    departure.lease.cancel();
    registry.remember(departure.handOver);
    departure.released.resolve();
    await apps.exclusively(departure.name, () => supervisor.enforce(departure.name));
  }

  /** @returns false if the work takes too long for one answer. @throws MeshError without secrets */
  #hasEnded(name: string, work: Promise<void> | undefined): Promise<boolean> {
    const { apps, clock } = this.#components;
    const ended = Promise.resolve(work).then(
      () => true,
      (error: unknown) => {
        throw new MeshError("ABORTED", apps.maskOf(name)(errorMessage(error)));
      },
    );
    return unlessLate(clock, ANSWER_WITHIN_MS, ended, async () => false);
  }

  #requireUnchanged({ fallback, handOver, name }: Permission): string {
    return this.#components.moves.requireUnchanged({ name, fallback, handOverVersion: handOver.version });
  }

  #end({ lease, name, released }: Departure): void {
    this.#departures.delete(name);
    this.#components.moves.endTransfers(name);
    lease.cancel();
    released.resolve();
  }
}
