// The only part of templates that every peer loads. The rest follows once the mesh has a template, or a user asks for one.

import type { Feature } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { LazyService } from "@pi-controller/feature/lazy-service";
import type { Problem } from "@pi-controller/feature/problems";
import { serveMethod } from "@pi-controller/mesh";
import { implement } from "@pi-controller/procedures";
import { backgroundService, Emitter } from "@pi-controller/runtime";
import { MeshError, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import type { ClusterDirectory } from "../cluster-directory.ts";
import { applyTemplate, deleteTemplate, getTemplate, listTemplates } from "../contract/index.ts";
import { lendTemplate } from "../node-procedures.ts";
import type { ClustersComponents } from "../ports.ts";
import {
  HAND_OVER_TEMPLATE,
  redactedTemplateMethod,
  type SavedTemplate,
  savedTemplateSchema,
  sealedTemplateMethod,
  TEMPLATE_KIND,
  TEMPLATE_QUESTION,
  templateContentsMethod,
  templateReferenceSchema,
  templatesCollection,
  templatesFormat,
} from "../records.ts";
import type { TemplateStore, TemplateStoreComponents } from "./template-store.ts";

interface TemplatesComponents
  extends TemplateStoreComponents,
    Pick<ClustersComponents, "events" | "operations" | "state"> {
  readonly directory: Pick<ClusterDirectory, "all" | "nodesOf">;
}

export interface Templates
  extends Required<Pick<Feature, "procedures" | "services" | "signedRecords" | "conflicts" | "backupParts">> {
  readonly findProblems: () => Promise<Problem[]>;
  readonly store: () => Promise<TemplateStore>;
}

/** Named sets of K3s settings, registries and manifests. */
export function templatesFeature(components: TemplatesComponents): Templates {
  const { documents, events, logger, network, nodes, operations, state } = components;
  const file = state.open("templates", templatesFormat);
  const records = () => documents.mesh.collection(templatesCollection);
  const changes = new Emitter<void>((error) =>
    logger.error({ error }, "A listener for cluster templates failed"),
  );
  const store: LazyService<TemplateStore> = new LazyService("cluster templates", async () => {
    const { TemplateStore } = await import("./template-store.ts");
    const created = new TemplateStore(components, file, async (lost, call) =>
      (await api()).restore(lost, call),
    );
    created.observe(() => changes.emit());
    return created;
  });
  const ifUsed = async () => (records().all().length === 0 ? store.loaded : store.load());
  const used = async () => {
    const loaded = await ifUsed();
    if (loaded === undefined) throw new MeshError("NOT_FOUND", "There are no cluster templates");
    return loaded;
  };
  const api = async () => {
    const { TemplateApi } = await import("./template-api.ts");
    return new TemplateApi({ ...components, store: await store.load() });
  };
  const loader = backgroundService("cluster template loader", (subscriptions) => {
    const load = () =>
      void ifUsed().catch((error: unknown) => logger.warn({ error }, "Could not load the cluster templates"));
    subscriptions.add(
      records().observe(load),
      file.onReadable(load),
      serveMethod(network, templateContentsMethod, async ({ digest }, { from }) =>
        (await used()).loans.contentsFor(digest, from),
      ),
      serveMethod(network, redactedTemplateMethod, async (reference) =>
        (await used()).findRedacted(reference),
      ),
      serveMethod(network, sealedTemplateMethod, async (reference) => (await used()).findSealed(reference)),
      network.handle(HAND_OVER_TEMPLATE, async (request) => (await store.load()).placement.answer(request)),
      operations.handle(TEMPLATE_QUESTION, async (payload, from) =>
        (await used()).loans.contentsForStep(
          parseInput(templateReferenceSchema, payload, TEMPLATE_QUESTION),
          from,
        ),
      ),
    );
    load();
  });
  const onOmitted = (template: string, problem: string): void => {
    events.emit("kubernetes.template.omitted", { node: nodes.self, data: { template, problem } });
  };
  const backupPart: BackupPart<SavedTemplate[]> = {
    name: "cluster-templates",
    description: "Cluster templates",
    schema: z.array(savedTemplateSchema),
    secrets: {
      held: async () => (await ifUsed())?.escrowedKeys() ?? [],
      observe: (listener) => changes.on(listener),
      neededBy: (saved) => saved.flatMap(({ sealed }) => sealed?.keyDigest ?? []),
      namesIn: (saved) => saved.flatMap(({ name, sealed }) => (sealed ? `the cluster template ${name}` : [])),
    },
    async save() {
      const loaded = await ifUsed();
      return loaded && (await import("./backup.ts")).saveTemplates(loaded, onOmitted);
    },
    compare: async (saved, request) =>
      (await import("./backup.ts")).compareTemplates(await store.load(), saved, request),
  };
  return {
    procedures: [
      implement(listTemplates, async () => ({ items: (await api()).list() })),
      implement(getTemplate, async ({ name }, call) => (await api()).get(name, call)),
      implement(applyTemplate, async (input, call) => (await api()).apply(input, call)),
      implement(deleteTemplate, async ({ name }, call) => (await api()).delete(name, call)),
      implement(lendTemplate, async (input, call) => (await used()).loans.lend(input, call)),
    ],
    services: [store, loader],
    signedRecords: [{ kind: TEMPLATE_KIND, list: async () => (await ifUsed())?.signedRecords() ?? [] }],
    conflicts: async () => (await ifUsed())?.conflicts() ?? [],
    backupParts: [backupPart],
    findProblems: async () => (file.isUnreadable ? [] : ((await ifUsed())?.problems() ?? [])),
    store: () => store.load(),
  };
}
