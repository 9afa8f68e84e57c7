import type { Problem } from "@pi-controller/feature/problems";
import { answerRequest } from "@pi-controller/mesh";
import type { Requester } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { visibleTo } from "./audience.ts";
import type { ProblemDescription, ProblemView } from "./contract/index.ts";
import { byUrgency, type Entry, type Group, groupByCause, mergeReports } from "./grouping.ts";
import type { ProblemsComponents } from "./ports.ts";
import { dismissalsCollection } from "./records.ts";
import { collectReports, reportMethod, reportOf } from "./reports.ts";

interface Components extends ProblemsComponents {
  /** Runs all of this node's checks. */
  readonly checkOwn: () => Promise<readonly Problem[]>;
}

/** The problems of the whole mesh, collected on request. */
export class ProblemList {
  readonly #components: Components;
  /** Users who ask at the same time share one round of requests. */
  #collecting: Promise<Entry[]> | undefined;

  constructor(components: Components) {
    this.#components = components;
  }

  /** Includes the dismissed problems. */
  async list(requester: Requester): Promise<ProblemView[]> {
    const dismissals = this.#components.documents.mesh.collection(dismissalsCollection);
    const seesNodes = requester.refusal({ verb: "list", resource: "nodes" }) === undefined;
    const describe = (entry: Entry) => this.#describe(seesNodes ? entry : { ...entry, nodes: [] });
    return (await this.#groups(requester)).map((group) => {
      const dismissal = dismissals.get(group.id);
      const isAccepted =
        dismissal !== undefined && group.effects.every(({ id }) => dismissal.effects.includes(id));
      return {
        id: group.id,
        ...describe(group),
        effects: group.effects.map(describe),
        dismissed: isAccepted ? { by: dismissal.by, at: dismissal.at } : null,
      };
    });
  }

  /** @throws MeshError NOT_FOUND; FAILED_PRECONDITION; INVALID_ARGUMENT for a key that several problems have */
  async dismiss(idOrKey: string, requester: Requester): Promise<void> {
    const { documents, now } = this.#components;
    const { effects, id, isGap, key, nodes } = await this.#find(idOrKey, requester);
    if (isGap)
      throw new MeshError(
        "FAILED_PRECONDITION",
        "This cannot be dismissed, because it says that the list is incomplete",
      );
    const dismissal = {
      id,
      key,
      node: nodes[0],
      effects: effects.map((effect) => effect.id),
      by: requester.userName,
      at: new Date(now()).toISOString(),
    };
    await documents.mesh.collection(dismissalsCollection).put(id, dismissal);
  }

  /** @throws MeshError NOT_FOUND; INVALID_ARGUMENT */
  async restore(idOrKey: string, requester: Requester): Promise<void> {
    const { id } = await this.#find(idOrKey, requester);
    await this.#components.documents.mesh.collection(dismissalsCollection).delete(id);
  }

  /** Answers another node's request for this node's problems. */
  answer(payload: Uint8Array): Promise<Uint8Array> {
    const { checkOwn } = this.#components;
    return answerRequest(reportMethod, payload, async () => ({ problems: reportOf(await checkOwn()) }));
  }

  async #find(idOrKey: string, requester: Requester): Promise<Group> {
    const wanted = idOrKey.toLowerCase();
    const groups = await this.#groups(requester);
    const [match, ...others] = groups.filter(({ id, key }) => id === wanted || key.toLowerCase() === wanted);
    if (match === undefined) {
      throw new MeshError("NOT_FOUND", `No problem has the id or key "${idOrKey}". It may have ended`);
    }
    if (others.length === 0) return match;
    const ids = [match, ...others].map(({ id }) => id).join(", ");
    throw new MeshError("INVALID_ARGUMENT", `id: several problems have this key. Give one of ${ids}`);
  }

  async #groups(requester: Requester): Promise<Group[]> {
    this.#collecting ??= this.#collect().finally(() => {
      this.#collecting = undefined;
    });
    return visibleTo(requester, groupByCause(await this.#collecting)).sort(byUrgency);
  }

  async #collect(): Promise<Entry[]> {
    const { checkOwn, nodes } = this.#components;
    const [own, others] = await Promise.all([checkOwn(), collectReports(this.#components)]);
    return mergeReports([
      ...own.filter(({ isMeshWide }) => isMeshWide),
      ...reportOf(own).map((problem) => ({ ...problem, node: nodes.self })),
      ...others,
    ]);
  }

  #describe({ key, manual, nodes, page, remedy, severity, sinceMs, text, title }: Entry): ProblemDescription {
    return {
      key,
      severity,
      title,
      text: text ?? "",
      remedy,
      page,
      manual: manual ?? null,
      since: sinceMs === undefined ? null : new Date(sinceMs).toJSON(),
      nodes: nodes.map((node) => this.#components.nodes.nameOf(node)),
    };
  }
}
