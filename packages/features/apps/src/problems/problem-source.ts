import type { Finding, Problem, ProblemSource } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import type { MeshEvent } from "@pi-controller/schema";
import type { AppsComponents } from "../components.ts";
import { repositoriesCollection } from "../records.ts";
import { aboutApp } from "./about-app.ts";

export interface AppProblemSource extends ProblemSource {
  readonly current: () => readonly Finding[];
  /** Imports the checks if the mesh has apps. Call it once the records are read, and whenever they change. */
  readonly prepare: () => Promise<void>;
}

/** @param outage why this node cannot list its containers; undefined if it can */
export function appProblemSource(
  components: AppsComponents,
  outage: () => string | undefined,
): AppProblemSource {
  const { documents, registry } = components;
  const hasApps = (): boolean => registry.all().some(({ state }) => state !== "deleted");
  let current = (): readonly Finding[] => [{ undecided: "app *" }];
  return {
    async prepare() {
      const checks = hasApps() ? await import("./own-problems.ts") : undefined;
      current = () => checks?.ownFindings(components, outage()) ?? [];
    },
    current: () => current(),
    async onRequest() {
      const isKeeper = documents.own.collection(repositoriesCollection).all().length > 0;
      const unused = isKeeper
        ? (await import("./unused-repositories.ts")).unusedRepositories(components)
        : [];
      if (!hasApps()) return unused;
      const { placementProblems } = await import("./placement-problems.ts");
      return [...placementProblems(components), ...unused];
    },
    incidentOf: (event) => (event.type === "apps.app.rolled-back" ? rollback(components, event) : undefined),
  };
}

function rollback({ nodes, operations }: AppsComponents, { data }: MeshEvent): Problem {
  const name = String(data["app"]);
  return {
    ...aboutApp(name),
    key: `app rollback ${name}`,
    title: `The app ${name} on ${nodes.nameOf(nodes.self)} was rolled back`,
    text: asSentence(`The change failed: ${String(data["reason"])}`),
    remedy: "Fix the cause, and try again.",
    manual: "guides/compose#change-update-and-undo",
    causes: operations.list({ subject: name, limit: 1 }).items.map(({ id }) => `operation ${id}`),
  };
}
