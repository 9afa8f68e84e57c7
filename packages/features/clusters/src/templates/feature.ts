// Every peer loads the templates' records. The code for their contents follows once the mesh has one, or a user asks for one.

import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import type { Problem } from "@pi-controller/feature/problems";
import { type BackupOptions, withResources } from "@pi-controller/feature/resources";
import { serveMethod } from "@pi-controller/mesh";
import { implement, withDryRun } from "@pi-controller/procedures";
import { backgroundService } from "@pi-controller/runtime";
import { parseInput } from "@pi-controller/schema";
import { applyTemplate, deleteTemplate, getTemplate, listTemplates } from "../contract/index.ts";
import type { ClustersComponents } from "../ports.ts";
import {
  redactedTemplateMethod,
  type SavedTemplate,
  savedTemplateSchema,
  sealedTemplateMethod,
  TEMPLATE_QUESTION,
  templateReferenceSchema,
} from "../records.ts";
import { TemplateRecords, type TemplateRecordsComponents } from "./template-records.ts";
import type { TemplateStore } from "./template-store.ts";

type TemplatesComponents = TemplateRecordsComponents & Pick<ClustersComponents, "events" | "operations">;

export interface Templates
  extends Required<
    Pick<
      Feature,
      | "backupParts"
      | "conflicts"
      | "deletions"
      | "procedures"
      | "services"
      | "signedRecords"
      | "storageServices"
    >
  > {
  readonly findProblems: () => Promise<Problem[]>;
  readonly store: () => Promise<TemplateStore>;
}

/** Named sets of K3s settings, registries and manifests. */
export function templatesFeature(components: TemplatesComponents): Templates {
  const { events, network, nodes, operations } = components;
  const records = new TemplateRecords(components);
  const { resources, secrets } = records;
  const contents = new LazyService("contents of cluster templates", async () => {
    const { TemplateStore } = await import("./template-store.ts");
    return new TemplateStore(components, records);
  });
  async function store(): Promise<TemplateStore> {
    await resources.log.adopt();
    return contents.load();
  }
  const ifUsed = async () => (resources.all().length === 0 ? undefined : store());
  const api = async () => {
    const { TemplateApi } = await import("./template-api.ts");
    return new TemplateApi({ ...components, store: await store() });
  };
  const requests = backgroundService("requests for cluster templates", (subscriptions) =>
    subscriptions.add(
      serveMethod(network, redactedTemplateMethod, async (reference) =>
        (await store()).findRedacted(reference),
      ),
      serveMethod(network, sealedTemplateMethod, async (reference) => (await store()).findSealed(reference)),
      operations.handle(TEMPLATE_QUESTION, async (payload, from) =>
        (await store()).textForStep(parseInput(templateReferenceSchema, payload, TEMPLATE_QUESTION), from),
      ),
    ),
  );
  const onOmitted = (template: string, problem: string): void => {
    events.emit("kubernetes.template.omitted", { node: nodes.self, data: { template, problem } });
  };
  const backup: BackupOptions<SavedTemplate> = {
    secrets: {
      neededBy: (saved) => saved.resources.flatMap(({ sealed }) => sealed?.keyDigest ?? []),
      namesIn: (saved) =>
        saved.resources.flatMap(({ name, sealed }) => (sealed ? `the cluster template ${name}` : [])),
    },
    async list() {
      const loaded = await ifUsed();
      return loaded ? (await import("./backup.ts")).saveTemplates(loaded, onOmitted) : [];
    },
    planFor: async (saved, { request }) =>
      (await import("./backup.ts")).planFor(await store(), saved, request),
    contents: {
      shape: savedTemplateSchema.shape,
      put: async (saved, call) => (await api()).apply((await import("./backup.ts")).asFile(saved), call),
    },
  };
  return withResources([[resources, backup]], {
    procedures: [
      implement(listTemplates, async () => ({ items: (await api()).list() })),
      implement(getTemplate, async ({ name }, call) => (await api()).get(name, call)),
      implement(applyTemplate, async (input, call) => (await api()).apply(input, call)),
      withDryRun(implement(deleteTemplate, async ({ name }, call) => (await api()).delete(name, call))),
    ],
    services: [secrets, contents, requests],
    findProblems: async () => (await ifUsed())?.problems() ?? [],
    store,
  }) as Templates;
}
