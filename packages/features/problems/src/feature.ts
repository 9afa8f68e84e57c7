import type { Feature, MeshContext } from "@pi-controller/feature";
import type { Conflict } from "@pi-controller/feature/conflicts";
import type { Problem, ProblemSource } from "@pi-controller/feature/problems";
import { implement } from "@pi-controller/procedures";
import { Subscriptions } from "@pi-controller/runtime";
import { MINUTE_MS } from "@pi-controller/schema";
import {
  discardConflict,
  dismissProblem,
  getConflict,
  listConflicts,
  listDeletions,
  listProblems,
  restoreConflict,
  restoreProblem,
} from "./contract/index.ts";
import { DismissalReview } from "./dismissals.ts";
import { Incidents } from "./incidents.ts";
import { problemCounts } from "./metrics.ts";
import { absentNodes } from "./node-problems.ts";
import { OwnProblems } from "./own-problems.ts";
import type { ProblemsPorts } from "./ports.ts";
import type { ProblemList } from "./problem-list.ts";
import { dismissalsCollection, problemId, REPORT_METHOD } from "./records.ts";

export interface ProblemsFeature extends Feature {
  /** The findings of all features on this node, for alerts. */
  readonly findings: Required<Pick<ProblemSource, "current" | "observe">>;
}

/** The one list of what is wrong in the mesh. It is worked out when somebody reads it. */
export function problemsFeature(context: MeshContext, ports: ProblemsPorts): ProblemsFeature {
  const components = { ...context, ...ports };
  const own = new OwnProblems(components);
  const incidents = new Incidents(components);
  const review = new DismissalReview(components, own);
  let list: ProblemList | undefined;
  context.network.handle(REPORT_METHOD, async ({ payload }) => (await loadList()).answer(payload));

  async function loadList(): Promise<ProblemList> {
    const loaded = await import("./problem-list.ts");
    list ??= new loaded.ProblemList({ ...components, checkOwn });
    return list;
  }

  /** A feature whose file is unreadable has a problem of its own, and must not hide the others' conflicts. */
  async function allConflicts(): Promise<Conflict[]> {
    const results = await Promise.allSettled(ports.conflictSources().map((source) => source()));
    return results.flatMap((result) => {
      if (result.status === "fulfilled") return result.value;
      context.logger.debug({ error: result.reason }, "Could not list a feature's conflicts");
      return [];
    });
  }

  async function conflictList() {
    return new (await import("./conflict-list.ts")).ConflictList({ ...ports, conflicts: allConflicts });
  }

  async function conflictProblems(): Promise<Problem[]> {
    const conflicts = await allConflicts();
    return conflicts.length === 0 ? [] : conflicts.map((await import("./conflict-list.ts")).problemOf);
  }

  async function checkOwn(): Promise<readonly Problem[]> {
    await own.refresh();
    review.trigger();
    return own.list();
  }

  return {
    procedures: [
      implement(listProblems, async ({ all }, { requester }) => {
        const items = await (await loadList()).list(requester);
        return { items: items.filter(({ dismissed }) => all || dismissed === null) };
      }),
      implement(dismissProblem, async ({ id }, { requester }) => (await loadList()).dismiss(id, requester)),
      implement(restoreProblem, async ({ id }, { requester }) => (await loadList()).restore(id, requester)),
      implement(listConflicts, async (_, { requester }) => ({
        items: await (await conflictList()).list(requester),
      })),
      implement(getConflict, async ({ id }, { requester }) => (await conflictList()).get(id, requester)),
      implement(restoreConflict, async ({ id, password }, call) =>
        (await conflictList()).restore(id, password, call),
      ),
      implement(discardConflict, async ({ id }, call) => (await conflictList()).discard(id, call)),
      implement(listDeletions, async (_, { requester }) => ({
        items: (await ports.deletions(requester)).toSorted(
          (one, other) => Date.parse(other.deletedAt) - Date.parse(one.deletedAt),
        ),
      })),
    ],
    // The output guard reports its trips before the ordinary services start.
    storageServices: [incidents],
    services: [review],
    problems: {
      current: () => [...absentNodes(components), ...incidents.list()],
      onRequest: conflictProblems,
    },
    async metrics(scrape) {
      await own.refresh(MINUTE_MS);
      const dismissals = context.documents.mesh.collection(dismissalsCollection);
      const open = own.list().filter((each) => dismissals.get(problemId(each)) === undefined);
      const counted = open.filter(
        ({ alsoReportedBy: node }) => node === undefined || !context.nodes.isAlive(node),
      );
      return [problemCounts(counted, scrape)];
    },
    findings: {
      current: () => own.findings(),
      observe(listener) {
        const subscriptions = new Subscriptions();
        subscriptions.add(...ports.sources().flatMap((source) => source.observe?.(listener) ?? []));
        return () => subscriptions.end();
      },
    },
  };
}
