import { repeat, type Service, Subscriptions } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { hasEnded, type StoredOperation } from "../operation-store.ts";
import { LIFETIME_MS } from "../signatures.ts";
import { electCoordinator, leftBehind } from "./decisions.ts";
import { Drive, type DriveComponents, type DriveOptions } from "./drive.ts";

export interface CoordinatorsComponents extends DriveComponents {
  /** Forgets what this node has written of operations that are gone. */
  readonly forget: (olderThanMs: number) => Promise<void>;
}

export type CoordinatorsOptions = Omit<DriveOptions, "leastTerm">;

/** After its start a peer believes itself alone for a moment, and would take over everything. */
const START_MS = 5_000;
/** After a failure, or when a node follows somebody else: that one may be known here in a moment. */
const AGAIN_MS = 3_000;
/** What changes in the documents of other nodes tells nobody. */
const LOOK_INTERVAL_MS = 15_000;
const TIDY_INTERVAL_MS = 3_600_000;
const KEPT_MS = 30 * 24 * 3_600_000;
const MAX_KEPT = 200;

/** Carries on the operations that fall to this peer. */
export function coordinators(components: CoordinatorsComponents, options: CoordinatorsOptions): Service {
  const { clock, forget, logger, nodes, now, store } = components;
  const { self } = options;
  const drives = new Map<string, { drive: Drive; abort: AbortController; ended: Promise<void> }>();
  const leastTerms = new Map<string, number>();
  const subscriptions = new Subscriptions();
  let isRunning = false;
  return { name: "operation coordinator", start, stop };

  async function start(): Promise<void> {
    // Not fatal: others then leave this peer out.
    await store.takePart(self).catch((error: unknown) => {
      logger.warn({ error }, "Others cannot be told that this peer takes part in operations");
    });
    const begin = () => {
      isRunning = true;
      subscriptions.add(
        nodes.observe(check),
        ...store.observe((ids) => {
          for (const id of ids) drives.get(id)?.drive.wake();
          check();
        }),
      );
      check();
    };
    const warn = (message: string) => (error: unknown) => logger.warn({ error }, message);
    subscriptions.add(
      clock.setTimer(begin, START_MS),
      repeat(clock, LOOK_INTERVAL_MS, async () => check(), warn("Operations could not be looked at")),
      repeat(clock, TIDY_INTERVAL_MS, tidy, warn("Old operations could not be forgotten")),
    );
  }

  async function stop(): Promise<void> {
    isRunning = false;
    subscriptions.end();
    const ending = [...drives.values()];
    for (const { abort } of ending) abort.abort(new MeshError("CANCELLED", "The peer stops"));
    await Promise.all(ending.map(({ ended }) => ended));
  }

  /** Takes over what is this peer's now, and leaves what is another's. */
  function check(): void {
    if (!isRunning) return;
    const alive = components.alive();
    for (const operation of store.all()) {
      const driven = drives.get(operation.id);
      if (driven === undefined && !needsWork(operation, alive)) continue;
      const isMine = isOwn(operation, alive);
      if (isMine && driven === undefined) takeOver(operation);
      if (!isMine) driven?.abort.abort(new MeshError("CANCELLED", "Another peer coordinates the operation"));
    }
  }

  /** Of those that are alive, one that takes part coordinates it. */
  function isOwn(operation: StoredOperation, alive: readonly NodeId[]): boolean {
    const able = alive.filter((id) => id === self || store.takesPart(id, operation));
    return electCoordinator(operation.id, able) === self;
  }

  function needsWork(operation: StoredOperation, alive: readonly NodeId[]): boolean {
    const { createdAt, id, plan } = operation;
    const run = store.run(id);
    const end = run?.end ?? null;
    if (end === null) return true;
    if (plan.onFailure === "keep" || now() - Date.parse(createdAt) > LIFETIME_MS) return false;
    const left = leftBehind(plan.steps, store.outcomes(operation), { ...run, end: end.state });
    return left.some(({ node }) => alive.includes(node));
  }

  function takeOver(operation: StoredOperation): void {
    const { id } = operation;
    const abort = new AbortController();
    const leastTerm = leastTerms.get(id) ?? 0;
    const drive = new Drive(components, operation, { ...options, leastTerm });
    const work = async () => {
      try {
        const higherTerm = await drive.run(abort.signal);
        if (higherTerm === undefined) leastTerms.delete(id);
        else leastTerms.set(id, higherTerm);
      } catch (error) {
        if (!abort.signal.aborted)
          logger.warn({ error, operation: id }, "An operation could not be coordinated");
      }
      drives.delete(id);
      // Not at once: what stopped it would stop it again.
      if (isRunning) clock.setTimer(check, AGAIN_MS);
    };
    // Listed before the work begins, which may write, and so have `check` look at this list.
    const driven = { drive, abort, ended: Promise.resolve() };
    drives.set(id, driven);
    driven.ended = work();
  }

  async function tidy(): Promise<void> {
    const ended = store.all().filter(({ id }) => hasEnded(store.run(id)));
    const isOld = ({ createdAt }: StoredOperation) => now() - Date.parse(createdAt) > KEPT_MS;
    const old = ended.filter((operation, index) => isOld(operation) || index < ended.length - MAX_KEPT);
    const members = components.alive();
    for (const operation of old) {
      if (isOwn(operation, members)) await store.remove(operation.id);
    }
    await forget(24 * 3_600_000);
  }
}
