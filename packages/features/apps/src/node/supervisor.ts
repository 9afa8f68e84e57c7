import { errorMessage, Reconciler, SingleTimer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { copyOn } from "../records.ts";
import type { CopyStatus } from "../root/index.ts";
import type { AppMode } from "../root/inputs.ts";
import type { NodeComponents } from "./components.ts";
import { withImages } from "./images.ts";
import { isHeld } from "./local-apps.ts";
import type { NodeNames } from "./node-names.ts";
import type { Reporter } from "./reporter.ts";

const POLL_MS = 30_000;
const STARTING_POLL_MS = 3_000;
/** Delay after a failed start or stop. A USB device may not be plugged in yet, for example. */
const RETRY_MS = 60_000;

export interface SupervisorComponents extends NodeComponents {
  readonly names: NodeNames;
  readonly reporter: Reporter;
  /** Whether this node has synchronized with the mesh since it started, or has given up waiting. */
  readonly hasSynced: () => boolean;
  /** Rolls back an app's unfinished change if its operation is over. @returns whether there was one */
  readonly rollBackIfOver: (name: string) => Promise<boolean>;
  /** Called after each pass, with whether any copy belongs on this node. */
  readonly onChecked: (hasApps: boolean) => void;
}

/** Makes each copy on this node do what the newest verified record says: run, stay stopped, or be fenced. */
export class Supervisor {
  readonly #components: SupervisorComponents;
  readonly #passes: Reconciler;
  readonly #poll: SingleTimer;
  /** By app, in monotonic ms: when a start or stop may be repeated. Never after a start, because Docker restarts crashed containers. */
  readonly #retryAtMs = new Map<string, number>();
  /** By app: the version of the record that a stop overrules, or null after a start. The helper stores it with the mode. */
  readonly #unsavedStops = new Map<string, number | null>();
  #copies: readonly CopyStatus[] = [];

  constructor(components: SupervisorComponents) {
    this.#components = components;
    this.#passes = new Reconciler(components, {
      pass: () => this.#pass(),
      failureMessage: "Could not check this node's apps",
      retry: { initialMs: 2_000, maximumMs: POLL_MS, jitterFraction: 0.2 },
    });
    this.#poll = new SingleTimer(components.clock, () => this.trigger());
  }

  async stop(): Promise<void> {
    this.#passes.stop();
    await this.#passes.settled();
    this.#poll.cancel();
  }

  trigger(): void {
    this.#passes.trigger();
  }

  /** Resolves when the reports are current. @returns this node's copies. Never rejects */
  async refresh(): Promise<readonly CopyStatus[]> {
    this.trigger();
    await this.#passes.settled();
    return this.#copies;
  }

  /** Starts an app again if its containers are not running, as after a backup that was killed. */
  recheck(name: string): void {
    this.#retryAtMs.delete(name);
    this.trigger();
  }

  /** Tells the supervisor that a step has started the app. */
  noteStarted(name: string): void {
    this.#retryAtMs.set(name, Infinity);
    this.#components.reporter.clearFailure(name);
  }

  /** Keeps an app stopped until its record changes, in case a full disk cannot store the stop; or ends that. */
  keepStopped(name: string, isKept: boolean): void {
    this.#unsavedStops.set(name, isKept ? this.#components.registry.require(name).version : null);
  }

  /**
   * As `adjust`, for a caller that needs to know the outcome.
   *
   * @param isNeeded whether to start or stop the copy although its mode is already right
   * @throws MeshError FAILED_PRECONDITION, whose message may contain secrets
   */
  async enforce(name: string, isNeeded: (copy: CopyStatus) => boolean = () => false): Promise<void> {
    const { reporter } = this.#components;
    await this.adjust(
      name,
      (copy) =>
        isNeeded(copy) ||
        (this.#wantedMode(copy) === "active" && (reporter.hasFailed(name) || !copy.isGateOpen)),
    );
    const failure = reporter.failureOf(name);
    if (failure !== undefined) throw new MeshError("FAILED_PRECONDITION", failure);
  }

  /** Brings one copy in line with its record, and reports a failure. Call it inside `LocalApps.exclusively`. */
  async adjust(name: string, isNeeded?: (copy: CopyStatus) => boolean): Promise<void> {
    const { apps, clock, reporter, root } = this.#components;
    try {
      const copy = (await root.listAppCopies()).find(({ app }) => app === name);
      if (copy === undefined) return reporter.clearFailure(name);
      const isRequested = isNeeded?.(copy) === true;
      const mode = isRequested ? this.#wantedMode(copy) : this.#dueMode(copy);
      if (mode === undefined || isHeld(apps.get(name))) return;
      if (mode !== "fenced" && apps.get(name).fenced !== undefined) await apps.setFenced(name, undefined);
      const overrules = this.#overruledVersion(copy);
      await (mode === "fenced"
        ? this.#fence(copy)
        : root.setAppMode({ app: name, copy: copy.copy, mode, overrules }));
      const isRepair = !isRequested && copy.mode === "active" && copy.isGateOpen && !reporter.hasFailed(name);
      if (mode === "active") await this.#start(name, isRepair);
      reporter.clearFailure(name);
    } catch (error) {
      reporter.noteFailure(name, errorMessage(error));
      this.#retryAtMs.set(name, clock.monotonic() + RETRY_MS);
    }
  }

  async #pass(): Promise<void> {
    const { apps, hasSynced, names, nodes, onChecked, registry, reporter, root } = this.#components;
    const hasApps = apps.all().length > 0 || registry.all().some((record) => copyOn(record, nodes.self));
    // The report of an app that was deleted with its data still has to be removed.
    if (!hasApps && reporter.isEmpty()) return onChecked(false);
    // A crash may have come between a commit and its record.
    for (const [name, { committed }] of apps.all())
      if (committed !== undefined && committed.record.version > (registry.get(name)?.version ?? 0))
        await registry.publish(committed.record);
    try {
      this.#copies = await root.listAppCopies();
    } catch (error) {
      if (hasSynced()) await reporter.reportOutage(errorMessage(error));
      throw error;
    }
    for (const name of new Set([...this.#copies.map(({ app }) => app), ...apps.all().map(([app]) => app)]))
      await this.#reconcile(name);
    if (!hasSynced()) return;
    try {
      await names.update();
    } finally {
      await reporter.report(this.#copies);
    }
    const placed = this.#copies.filter(({ mode }) => mode !== "fenced");
    const isChanging = apps.all().some(([, { change, departure }]) => (change ?? departure) !== undefined);
    const isStarting = placed.some(({ app }) => reporter.get(app)?.state === "starting");
    onChecked(placed.length > 0);
    if (placed.length > 0 || isChanging)
      this.#poll.set(isStarting && !isChanging ? STARTING_POLL_MS : POLL_MS);
  }

  /** Slow work runs in the background, so that one app does not hold up the others. */
  async #reconcile(name: string): Promise<void> {
    const { apps, hasSynced, logger, rollBackIfOver, root } = this.#components;
    const copy = this.#copies.find(({ app }) => app === name);
    const local = apps.get(name);
    if (copy?.mode === "active" && (apps.isBusy(name) || isHeld(local)) && this.#isOverruled(name))
      await root.setAppMode({ app: name, copy: copy.copy, mode: "fenced" });
    if (apps.isBusy(name)) return;
    const isDue = copy !== undefined && !isHeld(local) && this.#dueMode(copy) !== undefined;
    if (!isDue && !(hasSynced() && (local.change ?? local.departure) !== undefined)) return;
    void apps
      .exclusively(name, async () => {
        const wasRolledBack = hasSynced() && (await rollBackIfOver(name));
        if (isDue || wasRolledBack) await this.adjust(name);
        return wasRolledBack || (isDue && !this.#components.reporter.hasFailed(name));
      })
      .then((hasChanged) => {
        if (!this.#passes.isStopped) this.#poll.set(hasChanged ? 0 : STARTING_POLL_MS);
      })
      .catch((error: unknown) => {
        const reason = apps.maskOf(name)(errorMessage(error));
        this.#components.reporter.noteFailure(name, `Cannot roll back its last change: ${reason}`);
        this.#retryAtMs.delete(name);
        logger.warn({ app: name, reason }, "Could not roll back an app");
      });
  }

  /** Whether a record has taken the app from this node since the running change was signed. */
  #isOverruled(name: string): boolean {
    const { apps, nodes, registry } = this.#components;
    const { change, committed } = apps.get(name);
    const record = registry.get(name);
    const signed = (change ?? committed)?.record.version ?? 0;
    return (
      record !== undefined && record.version > signed && registry.copyOn(record, nodes.self) === undefined
    );
  }

  /** Undefined without a verified record, because then nobody has decided anything. */
  #wantedMode(status: CopyStatus): AppMode | undefined {
    const { app, copy, mode, overrules = 0 } = status;
    const { apps, nodes, registry } = this.#components;
    const record = registry.get(app);
    if (record === undefined) return undefined;
    // The same goes for a copy that the record has never named, while its invitation cannot be read.
    const isGuest = apps.get(app).committed?.copy !== undefined && copyOn(record, nodes.self) === undefined;
    if (isGuest && record.state !== "deleted" && registry.invitations.get(app) === undefined)
      return undefined;
    // A full disk may not have stored the record that has taken the app from here.
    const isOutdated = mode === "fenced" && record.version <= overrules;
    if (isOutdated || registry.copyOn(record, nodes.self) !== copy) return "fenced";
    return record.state === "stopped" || this.#overruledVersion(status) !== undefined ? "stopped" : "active";
  }

  /** The version of the app's record, if that says "running" only because a later stop could not be stored. */
  #overruledVersion({ app, overrules }: CopyStatus): number | undefined {
    const record = this.#components.registry.get(app);
    const version = this.#unsavedStops.has(app) ? this.#unsavedStops.get(app) : overrules;
    return record?.state === "running" && record.version === version ? record.version : undefined;
  }

  /** The mode that a copy has to be put in now; undefined if nothing is to be done. */
  #dueMode(status: CopyStatus): AppMode | undefined {
    const { app, containers, dataProblem, installation, isGateOpen, mode, needsRepair } = status;
    const { apps, clock, hasSynced, reporter, tasks } = this.#components;
    const wanted = this.#wantedMode(status);
    if (wanted === undefined) return undefined;
    if (wanted === "fenced") {
      const { current, fenced } = apps.get(app);
      return mode !== "fenced" || (current !== undefined && fenced === undefined) ? "fenced" : undefined;
    }
    const mayRetry = clock.monotonic() >= (this.#retryAtMs.get(app) ?? 0);
    // The helper stores the mode before it stops the containers, so they may still run after a failure.
    if (wanted === "stopped")
      return mode !== "stopped" || (reporter.hasFailed(app) && mayRetry) ? "stopped" : undefined;
    // The helper then closes the gate and stops the app.
    if (dataProblem !== undefined)
      return mode !== "active" ||
        isGateOpen ||
        (mayRetry && containers.some(({ state }) => state === "running"))
        ? "active"
        : undefined;
    if (installation === null || !hasSynced()) return undefined;
    if (reporter.hasFailed(app)) return mayRetry ? "active" : undefined;
    if (mode !== "active" || !isGateOpen) return "active";
    // A backup starts the containers that it has stopped.
    if (tasks.isRunning(app)) return undefined;
    if (containers.length === 0 || needsRepair === true) return "active";
    return mayRetry && !containers.some(({ state }) => state === "running") ? "active" : undefined;
  }

  async #start(name: string, isRepair: boolean): Promise<void> {
    const { apps, names, root, tasks } = this.#components;
    // The app starts even if the proxy fails. The next pass reports the failure.
    await names.update().catch(() => undefined);
    await withImages(this.#components, apps.get(name).current, () =>
      tasks.run({ kind: "up", app: name, waitSeconds: 0, isRepair }),
    );
    // Every service may have zero replicas. Counting that as a success would repeat the start without a pause.
    const copy = (await root.listAppCopies()).find(({ app }) => app === name);
    if (copy?.containers.length === 0 || copy?.needsRepair === true)
      throw new MeshError(
        "FAILED_PRECONDITION",
        "Compose created no containers. Check the services' replicas",
      );
    this.noteStarted(name);
  }

  async #fence({ app, copy, mode, overrules = 0 }: CopyStatus): Promise<void> {
    const { apps, events, nodes, now, registry, root, tasks } = this.#components;
    const { state, version = 1 } = registry.get(app) ?? {};
    const isDeleted = state === "deleted";
    await root.setAppMode({ app, copy, mode: "fenced", overrules: Math.max(overrules, version - 1) });
    await tasks.cancelBackups(app);
    // Removal frees a deleted app's images. A moved app keeps them, because it may be handed back.
    if (isDeleted) await tasks.run({ kind: "remove", app, deleteData: false });
    if (apps.get(app).current === undefined) return;
    await apps.setFenced(app, { copy, at: new Date(now()).toISOString(), isDeleted });
    if (isDeleted) events.emit("apps.app.deleted", { node: nodes.self, data: { app } });
    else if (mode !== "held") events.emit("apps.app.fenced", { node: nodes.self, data: { app } });
  }
}
