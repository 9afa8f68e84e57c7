import type { CallContext } from "@pi-controller/procedures";
import type { RequestContext, Revised } from "@pi-controller/roster";
import {
  type Labels,
  labelsSchema,
  MeshError,
  type NodeId,
  type NodeQuery,
  type NodeRegistration,
  type NodeUpdate,
  type NodeView,
  toLabelValue,
} from "@pi-controller/schema";
import type { ServedNodes } from "../procedures.ts";
import { meshView, metricsSample, nodeView } from "./samples.ts";

/** In-memory node use cases for edge tests: realistic responses and errors, but no mesh. */
export class MemoryNodes implements ServedNodes {
  readonly #nodes = new Map<NodeId, { value: NodeView; revision: string }>();
  #writes = 0;
  /** The contexts of all writes. */
  readonly contexts: RequestContext[] = [];
  /** Thrown by the next call of `mesh`, when set. */
  failure: Error | undefined;
  /** Writes wait for this, so that a test can keep one in progress. */
  gate: Promise<void> = Promise.resolve();

  constructor(count: number) {
    for (let number = 0; number < count; number++) this.#put(nodeView(number));
  }

  list({ limit, cursor, name }: NodeQuery) {
    const start = cursor === undefined ? 0 : Number(cursor);
    if (!Number.isSafeInteger(start) || start < 0) throw new MeshError("INVALID_ARGUMENT", "Invalid cursor");
    const all = [...this.#nodes.values()].map(({ value }) => value);
    const matching = all.filter((node) => name === undefined || node.name.includes(name));
    const end = start + limit;
    return {
      items: matching.slice(start, end),
      total: matching.length,
      nextCursor: end < matching.length ? String(end) : null,
    };
  }

  get(id: NodeId): Revised<NodeView> {
    const node = this.#nodes.get(id);
    if (node === undefined) throw new MeshError("NOT_FOUND", `There is no node ${id}`);
    return node;
  }

  async register(registration: NodeRegistration, context: RequestContext) {
    this.contexts.push(context);
    await this.gate;
    const known = [...this.#nodes.values()].find(({ value }) => value.address === registration.address);
    if (known !== undefined) return { ...known, created: false };
    const template = nodeView(this.#nodes.size);
    const { address, name = template.name, labels = {} } = registration;
    return {
      ...this.#put({ ...template, kind: "manual", address, name, labels: stored(labels) }),
      created: true,
    };
  }

  async update(
    id: NodeId,
    update: NodeUpdate,
    { correlationId, ifMatch }: Pick<CallContext, "correlationId" | "ifMatch">,
  ) {
    this.contexts.push({ correlationId });
    await this.gate;
    const { value } = this.#expect(id, ifMatch);
    const { name = value.name, labels = value.labels } = update;
    return this.#put({ ...value, name, labels: stored(labels) });
  }

  /** Sets a new temperature, without changing any record. */
  measure(id: NodeId, temperatureCelsius: number): void {
    const { value, revision } = this.get(id);
    const sample = { ...metricsSample(0), temperatureCelsius };
    const metrics = { ...value.metrics, value: sample, lastValue: sample } as NodeView["metrics"];
    this.#nodes.set(id, { value: { ...value, metrics }, revision });
  }

  async remove(id: NodeId, ifMatch: readonly string[] | undefined, context: RequestContext): Promise<void> {
    this.contexts.push(context);
    const { value } = this.#expect(id, ifMatch);
    if (value.membership.state === "alive")
      throw new MeshError("FAILED_PRECONDITION", `${value.name} is alive`);
    this.#nodes.delete(id);
  }

  metrics(id: NodeId, { limit }: { readonly limit: number }) {
    const history = Array.from({ length: Math.min(limit, 3) }, (_none, number) => metricsSample(number));
    return { node: id, last: this.get(id).value.metrics, history };
  }

  mesh() {
    if (this.failure !== undefined) throw this.failure;
    return meshView();
  }

  #expect(id: NodeId, ifMatch: readonly string[] | undefined): Revised<NodeView> {
    const node = this.get(id);
    if (ifMatch !== undefined && !ifMatch.includes(node.revision)) {
      throw new MeshError("FAILED_PRECONDITION", `${node.value.name} has changed in the meantime`);
    }
    return node;
  }

  #put(value: NodeView): Revised<NodeView> {
    this.#writes += 1;
    const node = { value, revision: `revision-${this.#writes}` };
    this.#nodes.set(value.id, node);
    return node;
  }
}

/** Labels are stored as Kubernetes label values, whatever text was typed. */
function stored(labels: Labels): Labels {
  const convert = (text: string) =>
    labelsSchema.safeParse({ key: text }).success ? text : toLabelValue(text);
  return Object.fromEntries(Object.entries(labels).map(([key, text]) => [key, convert(text)]));
}
