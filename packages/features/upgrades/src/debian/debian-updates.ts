import type { OperationPlan, OperationView } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import { isTimeZone, type Service, startAll, stopAll, timeZoneOrUtc } from "@pi-controller/runtime";
import {
  fieldError,
  MeshError,
  standardTimeZone,
  TIME_ZONE_FORM,
  withStandardMidnight,
} from "@pi-controller/schema";
import type * as z from "zod";
import {
  beginDebianCheck,
  type NodeUpdatesView,
  type scheduleDebianUpdates,
  type UpdateSelection,
  type UpdateWindowView,
} from "../contract/debian.ts";
import { withDeviceRemarks } from "../device-remarks.ts";
import { hasSecondSystem } from "../systems/node-systems.ts";
import type { DebianComponents } from "./components.ts";
import { windowView } from "./list-updates.ts";
import { LocalUpdates } from "./local-updates.ts";
import { nodeUpdates } from "./node-updates.ts";
import { updatePlan } from "./plan-updates.ts";
import { type InstallInput, UPDATE_ACTIONS } from "./records.ts";
import { UpdateSteps } from "./update-steps.ts";
import { type Wanted, WindowKeeper } from "./window/window-keeper.ts";

/** A node may have to start its root helper first. */
const BEGIN_WITHIN_MS = 8_000;

/** Everything about Debian's updates that a peer needs only once they are used. */
export class DebianUpdates implements Service {
  readonly name = "Debian's updates";
  readonly local: LocalUpdates;
  readonly steps: UpdateSteps;
  readonly #components: DebianComponents;
  readonly #services: readonly Service[];

  constructor(components: DebianComponents) {
    this.#components = components;
    this.local = new LocalUpdates(components);
    this.steps = new UpdateSteps(components, this.local);
    const keeper = new WindowKeeper(components, {
      check: () => this.local.beginCheck(),
      plan: (...args) => this.plan(...args),
    });
    this.#services = [this.local, keeper];
  }

  async start(signal: AbortSignal): Promise<void> {
    await startAll(this.#services, signal);
  }

  stop(): Promise<void> {
    return stopAll(this.#services);
  }

  /** Begins a check on the selected nodes. @throws MeshError NOT_FOUND if there are none */
  async check(selection: UpdateSelection, call: CallContext): Promise<{ items: NodeUpdatesView[] }> {
    const selected = nodeUpdates(this.#components, selection);
    if (selected.length === 0) throw new MeshError("NOT_FOUND", "No node has these labels");
    return { items: await Promise.all(selected.map((node) => this.#checkOn(node, call))) };
  }

  /** @param nowMs the time by which checks count as recent @throws MeshError as `nodeUpdates` and `updatePlan` */
  async plan(
    { batchSize, except = new Set(), maxFailures = 0, restart, ...selection }: Wanted,
    window: InstallInput["window"] = null,
    nowMs = this.#components.now(),
  ): Promise<OperationPlan> {
    const { clusters, documents, nodes, power } = this.#components;
    const selected = nodeUpdates(this.#components, selection);
    return updatePlan({
      // Its owner has chosen a second system so that no update is without a rollback.
      nodes: selected.filter(
        ({ id }) => window === null || !(hasSecondSystem(documents, id) || except.has(id)),
      ),
      batchSize,
      maxFailures,
      keepsOrder: (selection.nodes ?? []).length > 0,
      protectedNodes: new Set((await power.protectedNodes()).keys()),
      self: nodes.self,
      nowMs,
      clusters,
      restart,
      window,
    });
  }

  /** The plan, with what its restarts would do to devices. */
  async preview(wanted: Wanted, call: CallContext): Promise<OperationView> {
    const plan = await this.plan(wanted);
    const steps = plan.steps.filter(({ action }) => action === UPDATE_ACTIONS.restart);
    const { remarks } = await withDeviceRemarks(this.#components, { ...plan, steps }, call);
    return this.#components.operations.preview({ ...plan, remarks }, call);
  }

  /** @throws MeshError INVALID_ARGUMENT for an unknown time zone, or labels that no node has, which are probably mistyped */
  async schedule(
    {
      batchSize,
      labels,
      maxFailures = 0,
      timeZone: typed,
      ...wanted
    }: Omit<z.output<typeof scheduleDebianUpdates.input>, "password">,
    call: CallContext,
  ): Promise<UpdateWindowView> {
    const { now, timeZone: meshZone, windows } = this.#components;
    const timeZone = typed === undefined ? timeZoneOrUtc(meshZone()) : standardTimeZone(typed);
    if (!isTimeZone(timeZone)) throw fieldError("Invalid window: timeZone", "timeZone", TIME_ZONE_FORM);
    this.checkLabels(labels);
    const isBatched = batchSize !== undefined && batchSize > 1;
    const settings = {
      ...withStandardMidnight(wanted),
      ...(labels !== undefined && { labels }),
      ...(isBatched && { batchSize }),
      ...(maxFailures > 0 && { maxFailures }),
      timeZone,
    };
    await windows.edit(
      windows.kind.kind,
      // Clients send back the zone that they have read, which is not a choice.
      (before) => ({
        ...settings,
        followsZone: typed === undefined || (before?.followsZone === true && before.timeZone === timeZone),
      }),
      call,
    );
    return windowView(settings, true, now());
  }

  /** @throws MeshError INVALID_ARGUMENT if a window with these labels would update no node */
  checkLabels(labels: string | undefined): void {
    if (nodeUpdates(this.#components, { labels }).length === 0)
      throw fieldError(
        "Invalid window: labels",
        "labels",
        `must match at least one node, but none has ${labels}`,
      );
  }

  async #checkOn(node: NodeUpdatesView, call: CallContext): Promise<NodeUpdatesView> {
    if (node.obstacle !== null || !node.isAlive) return node;
    try {
      const options = { ...call, timeoutMs: BEGIN_WITHIN_MS };
      return {
        ...node,
        ...(await this.#components.calls.call(beginDebianCheck, { node: node.id }, options)),
      };
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      const message = `The check could not begin: ${error.message}`.slice(0, 1_000);
      return { ...node, activity: null, problem: { message, advice: "Fix the problem, then try again." } };
    }
  }
}
