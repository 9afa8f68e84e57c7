import type { Problem } from "@pi-controller/feature/problems";
import { Reconciler, type Service, Subscriptions } from "@pi-controller/runtime";
import type { MeshEvent } from "@pi-controller/schema";
import type { ProblemsComponents } from "./ports.ts";
import { dismissalsCollection, incidentsCollection, problemId, shortened } from "./records.ts";

/** Beyond this, the oldest are forgotten. The event log still has them. */
const MAX_INCIDENTS = 50;

/** Keeps what happened once on this node, such as a trip of the output guard, until somebody dismisses it. */
export class Incidents implements Service {
  readonly name = "incidents";
  readonly #components: ProblemsComponents;
  readonly #subscriptions = new Subscriptions();
  readonly #writer: Reconciler;
  /** Oldest first. They are written behind, so that they are listed even if the card is full. */
  #incidents: readonly Problem[] = [];

  constructor(components: ProblemsComponents) {
    this.#components = components;
    this.#writer = new Reconciler(components, {
      pass: () => this.#write(),
      failureMessage: "Could not save the list of incidents",
    });
  }

  async start(): Promise<void> {
    const { documents, observeEvents } = this.#components;
    const stored = documents.own.collection(incidentsCollection).all();
    this.#incidents = stored.toSorted((a, b) => (a.sinceMs ?? 0) - (b.sinceMs ?? 0));
    this.#subscriptions.add(
      observeEvents((event) => this.#onEvent(event)),
      documents.mesh.collection(dismissalsCollection).observe(() => this.#forgetDismissed()),
    );
    this.#forgetDismissed();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await this.#writer.settled();
    this.#writer.stop();
  }

  list(): readonly Problem[] {
    return this.#incidents;
  }

  #onEvent(event: MeshEvent): void {
    const { nodes, sources } = this.#components;
    if (event.source !== nodes.self) return;
    for (const incident of sources().flatMap((source) => source.incidentOf?.(event) ?? [])) {
      const others = this.#incidents.filter(({ key }) => key !== incident.key);
      const latest = { ...shortened(incident), sinceMs: Date.parse(event.timestamp), occurrence: event.id };
      this.#replace([...others, latest].slice(-MAX_INCIDENTS));
    }
  }

  #forgetDismissed(): void {
    const dismissals = this.#components.documents.mesh.collection(dismissalsCollection);
    const remaining = this.#incidents.filter((each) => dismissals.get(problemId(each)) === undefined);
    if (remaining.length < this.#incidents.length) this.#replace(remaining);
  }

  #replace(incidents: readonly Problem[]): void {
    this.#incidents = incidents;
    this.#writer.trigger();
  }

  async #write(): Promise<void> {
    const stored = this.#components.documents.own.collection(incidentsCollection);
    // Without the occurrence, so that a repeat overwrites its record.
    const recordId = ({ key }: Problem): string => problemId({ key, title: "" });
    const wanted = new Map(this.#incidents.map((incident) => [recordId(incident), incident]));
    for (const [id, incident] of wanted) await stored.put(id, incident);
    for (const id of stored.all().map(recordId)) if (!wanted.has(id)) await stored.delete(id);
  }
}
