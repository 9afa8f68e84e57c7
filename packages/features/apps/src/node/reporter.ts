import type { Collection } from "@pi-controller/document";
import { expiryWarning } from "../names/domain-certificate.ts";
import { isHookName } from "../plan/compose-config.ts";
import { type InstanceReport, instanceReportsCollection } from "../records.ts";
import type { CopyStatus } from "../root/index.ts";
import { type AppHealth, CrashDetector, healthOf, serviceStatusOf, worstOf } from "./app-health.ts";
import type { NodeComponents } from "./components.ts";
import { isHeld } from "./local-apps.ts";
import type { NodeNames } from "./node-names.ts";

const DOCKER_ID = /\b[0-9a-f]{64}\b/g;

const isBad = (report: Pick<AppHealth, "state"> | undefined): boolean =>
  report?.state === "unhealthy" || report?.state === "crashing";

/** Writes the state of this node's apps into its document when it changes, and emits their health events. */
export class Reporter {
  readonly #components: NodeComponents;
  readonly #names: NodeNames;
  readonly #crashes = new CrashDetector();
  /** By app: why it could not be started, stopped or rolled back. */
  readonly #failures = new Map<string, string>();
  /** By app; null after a successful backup. Without an entry, the stored report applies. */
  readonly #backupProblems = new Map<string, string | null>();
  #outage: string | undefined;

  constructor(components: NodeComponents, names: NodeNames) {
    this.#components = components;
    this.#names = names;
  }

  get(name: string): InstanceReport | undefined {
    return this.#reports.get(name);
  }

  /** Why Docker or the helper did not answer the last check. */
  get outage(): string | undefined {
    return this.#outage;
  }

  isEmpty(): boolean {
    return this.#reports.all().length === 0;
  }

  /** Keeps the earlier message if only Docker's ids differ, so that a retry writes nothing to the card. */
  noteFailure(name: string, message: string): void {
    const earlier = this.#failures.get(name);
    if (earlier?.replaceAll(DOCKER_ID, "") !== message.replaceAll(DOCKER_ID, ""))
      this.#failures.set(name, message);
  }

  clearFailure(name: string): void {
    this.#failures.delete(name);
  }

  failureOf(name: string): string | undefined {
    return this.#failures.get(name);
  }

  hasFailed(name: string): boolean {
    return this.#failures.has(name);
  }

  noteBackup(name: string, problem: string | null): void {
    this.#backupProblems.set(name, problem);
  }

  async report(copies: readonly CopyStatus[]): Promise<void> {
    const { apps, clock, nodes, registry } = this.#components;
    this.#outage = undefined;
    this.#crashes.observe(
      copies.flatMap(({ containers }) => containers),
      clock.monotonic(),
    );
    const names = new Set([...registry.all().map(({ name }) => name), ...apps.all().map(([name]) => name)]);
    for (const name of names) {
      const copy = copies.find(({ app }) => app === name);
      if (copy !== undefined && copy.copy === registry.copyOn(registry.get(name), nodes.self))
        await this.#put(name, this.#describe(copy));
      else if (!isHeld(apps.get(name)) && !apps.isBusy(name)) await this.#remove(name);
    }
  }

  /** Marks all running apps as unhealthy when Docker or the helper does not answer. */
  async reportOutage(problem: string): Promise<void> {
    this.#outage = problem.slice(0, 1_024);
    for (const { name } of this.#components.registry.all()) {
      const last = this.get(name);
      if (last !== undefined && last.state !== "stopped")
        await this.#put(name, { ...last, state: "unhealthy", problem: this.#outage });
    }
  }

  get #reports(): Collection<InstanceReport> {
    return this.#components.documents.own.collection(instanceReportsCollection);
  }

  async #remove(app: string): Promise<void> {
    this.#backupProblems.delete(app);
    await this.#reports.delete(app);
  }

  async #put(app: string, report: InstanceReport): Promise<void> {
    const { events, nodes } = this.#components;
    const last = this.get(app);
    await this.#reports.put(app, report);
    if (isBad(report) && !isBad(last))
      events.emit("apps.app.unhealthy", {
        node: nodes.self,
        data: { app, reason: report.problem ?? report.state },
      });
    else if (isBad(last) && report.state === "running")
      events.emit("apps.app.recovered", { node: nodes.self, data: { app } });
  }

  #describe(status: CopyStatus): InstanceReport {
    const { app, copy, installation } = status;
    // The loopback port for the proxy is not one of the user's ports.
    const containers = status.containers.map((container) => ({
      ...container,
      ports: container.ports.filter(({ published }) => published !== installation?.web?.loopbackPort),
    }));
    const { current, failedImages = [], outdated = [] } = this.#components.apps.get(app);
    const mask = this.#components.apps.maskOf(app);
    const show = (text: string | null | undefined): string | null =>
      text ? mask(text).slice(0, 1_024) : null;
    const last = this.get(app);
    const { problem, state } = this.#healthOf(status, last);
    const ports = this.#names.served.ports.get(app);
    const backupProblem = this.#backupProblems.has(app) ? this.#backupProblems.get(app) : last?.backupProblem;
    return {
      copy,
      revision: current?.record.revision.number ?? 0,
      state,
      problem: show(problem ?? this.#warningOf(app)),
      services: Object.entries(current?.images ?? {})
        .filter(([name]) => !isHookName(name))
        .map(([name, { reference }]) => ({
          name,
          image: show(reference) ?? "",
          hasNewerImage: outdated.includes(reference),
          ...(outdated.includes(reference) &&
            failedImages.some((each) => each.reference === reference) && { hasFailedUpdate: true }),
          ...serviceStatusOf(
            containers.filter(({ service }) => service === name),
            this.#crashes,
          ),
        })),
      proxyPort: ports?.https ?? null,
      redirectPort: ports?.http ?? null,
      backupProblem: this.#components.registry.get(app)?.backup === null ? null : show(backupProblem),
      ...(current && { certificateProblem: show(this.#expiryOf(app)) }),
    };
  }

  #healthOf({ app, containers, dataProblem, mode }: CopyStatus, last: InstanceReport | undefined): AppHealth {
    const { apps, tasks } = this.#components;
    // An app stays unhealthy until it is known to work, so that restarts do not end and repeat its alert.
    const starting: AppHealth =
      last !== undefined && isBad(last) ? last : { state: "starting", problem: null };
    if (dataProblem !== undefined)
      return { state: mode === "stopped" ? "stopped" : "unhealthy", problem: dataProblem.message };
    const failure = this.#failures.get(app);
    if (failure !== undefined) return { state: "unhealthy", problem: failure };
    if (isHeld(apps.get(app))) return starting;
    if (mode === "stopped") {
      if (!containers.some(({ state }) => state === "running")) return { state: "stopped", problem: null };
      return apps.isBusy(app)
        ? (last ?? starting)
        : {
            state: "unhealthy",
            problem: `It should be stopped, but is running. Run: pictl apps stop ${app}`,
          };
    }
    const health = worstOf(containers.map((container) => healthOf(container, this.#crashes)));
    const isInterrupted = mode !== "active" || apps.isBusy(app) || tasks.isRunning(app);
    const isAnyDown = health === undefined || containers.some(({ state }) => state !== "running");
    if (isInterrupted && isAnyDown) return starting;
    if (health === undefined) return { state: "unhealthy", problem: "Its containers are gone" };
    // Each of them alone would pass for a one-off service that has finished.
    if (health.state === "running" && containers.every(({ state }) => state === "exited"))
      return { state: "unhealthy", problem: "None of its containers is running" };
    return health.state === "starting" ? starting : health;
  }

  #warningOf(app: string): string | undefined {
    const { change, current } = this.#components.apps.get(app);
    // A move's destination has no current revision until the app is healthy there.
    if (change !== undefined) return undefined;
    if (current === undefined) return "This node has lost the app's files. Deploy them again";
    return this.#names.served.problems.get(app) ?? this.#expiryOf(app);
  }

  #expiryOf(app: string): string | undefined {
    const { apps, now } = this.#components;
    const { current } = apps.get(app);
    const [host, domain] = [current?.record.revision.domain, current?.bundle.domain];
    const expiry = host && domain ? expiryWarning(host, domain.certificate, now()) : undefined;
    return expiry ?? this.#names.outdatedWarning(app);
  }
}
