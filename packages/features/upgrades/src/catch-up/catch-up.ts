import type { ScheduledOperation } from "@pi-controller/operations";
import { type CallContext, endDryRun } from "@pi-controller/procedures";
import { Reconciler, rendezvousOrder, type Service, SingleTimer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { UpgradesContext } from "../context.ts";
import { UPGRADE_SUBJECT } from "../contract/index.ts";
import type { NodeVersions } from "../node-versions.ts";
import type { PackageCatalogue } from "../packages/package-catalogue.ts";
import type { UpgradeClient } from "../root/index.ts";
import { CATCH_UP_KIND, type MeshVersion } from "./mesh-version.ts";
import { catchUpPlan, chooseVersion, dueNodes, isBehind, objectionToPlan } from "./plan-catch-up.ts";

export interface CatchUpComponents
  extends Pick<UpgradesContext, "caughtUp" | "clock" | "logger" | "nodes" | "now" | "operations" | "random"> {
  readonly catalogue: Pick<PackageCatalogue, "confirmed">;
  readonly host: Pick<UpgradeClient, "installedPeer">;
  readonly meshVersion: MeshVersion;
  readonly versions: Pick<NodeVersions, "all">;
}

/** Shown where an operation names its user. */
const STARTED_BY = "the mesh";
/** Lets the nodes that are switched on together share one operation. Each node in line then has this long to start it. */
const TURN_MS = 2 * 60_000;
/** As many as the mesh keeps. */
const MAX_OPERATIONS = 200;

/** Starts the upgrade of all nodes that are behind the mesh's version, while this node is one of them. Otherwise it has no timer. */
export class CatchUp implements Service {
  readonly name = "catching up with the mesh's version";
  readonly #components: CatchUpComponents;
  readonly #reconciler: Reconciler;
  readonly #timer: SingleTimer;
  /** Monotonic time since which this node has been due, with no other upgrade running. */
  #dueSinceMs: number | undefined;

  constructor(components: CatchUpComponents) {
    this.#components = components;
    this.#timer = new SingleTimer(components.clock, () => this.look());
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#pass(),
      failureMessage: "Could not catch up with the mesh's version",
      retry: { initialMs: TURN_MS, maximumMs: 15 * TURN_MS, jitterFraction: 0.2 },
    });
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#reconciler.stop();
    await this.#reconciler.settled();
    this.#timer.cancel();
  }

  /** Call it when the mesh's version has changed. */
  look(): void {
    // Catching up may have been turned off while this node was off.
    void this.#components.caughtUp.then(() => this.#reconciler.trigger());
  }

  /** Turns catching up on. @throws MeshError as `chooseVersion` and `MeshVersion.set` */
  async enable(wanted: string | undefined, call: CallContext): Promise<{ version: string }> {
    const { catalogue, meshVersion, versions } = this.#components;
    const version = chooseVersion(wanted, { nodes: versions.all(), packages: await catalogue.confirmed() });
    endDryRun(call);
    await meshVersion.set(version, call);
    return { version };
  }

  /** @returns why an operation must not run on this node; undefined if it may */
  async objectionTo({ plan, schedule }: ScheduledOperation): Promise<string | undefined> {
    const { catalogue, host, meshVersion } = this.#components;
    const version = await meshVersion.versionIn(schedule);
    if (version === undefined) return "The mesh's version has no valid signature";
    const { version: installed } = await host.installedPeer();
    // A node that has installed the version must still be able to finish its step.
    if (installed !== version && (await meshVersion.get())?.version !== version)
      return `Catching up with ${version} is turned off`;
    return objectionToPlan(plan, { version, installed, packages: await catalogue.confirmed() });
  }

  async #pass(): Promise<void> {
    const { catalogue, clock, meshVersion, nodes, now, operations, versions } = this.#components;
    const signed = await meshVersion.get();
    const dueSinceMs = this.#dueSinceMs ?? clock.monotonic();
    this.#dueSinceMs = undefined;
    const own = versions.all().find(({ id }) => id === nodes.self);
    // A node that has only just joined has not published its version yet.
    if (
      signed === undefined ||
      own === undefined ||
      !(own.version === null || isBehind({ ...own, obstacle: null }, signed.version))
    )
      return this.#timer.cancel();
    this.#timer.set(TURN_MS);
    const { items } = operations.list({ subject: UPGRADE_SUBJECT, limit: MAX_OPERATIONS });
    const facts = { version: signed.version, packages: await catalogue.confirmed(), self: nodes.self };
    const due = dueNodes({ ...facts, nodes: versions.all(), operations: items, nowMs: now() });
    const line = rendezvousOrder(
      `${CATCH_UP_KIND}\0`,
      due.map(({ id }) => id),
    );
    if (!line.includes(nodes.self) || items.some(({ endedAt }) => endedAt === null)) return;
    this.#dueSinceMs = dueSinceMs;
    if (clock.monotonic() - dueSinceMs < (line.indexOf(nodes.self) + 1) * TURN_MS) return;
    try {
      await operations.startScheduled(catchUpPlan(due, facts), {
        by: STARTED_BY,
        schedule: signed.schedule,
      });
    } catch (error) {
      // Another upgrade has just begun.
      if (!(error instanceof MeshError && error.code === "ABORTED")) throw error;
    }
  }
}
