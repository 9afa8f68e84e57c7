import { isDeepStrictEqual } from "node:util";
import type { Feature } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { RecordLoader } from "@pi-controller/feature/lazy-service";
import { implement, withDryRun } from "@pi-controller/procedures";
import { backgroundService } from "@pi-controller/runtime";
import * as z from "zod";
import * as contract from "./contract/index.ts";
import type { TemplatesContext, TemplatesPorts } from "./ports.ts";
import { templatesCollection } from "./records.ts";
import type { Templates } from "./templates.ts";

export type { TemplatesPorts } from "./ports.ts";

export interface TemplatesFeature extends Feature {
  /** See `Follower.prepare`. Never rejects. */
  prepare(): Promise<void>;
  /** See `Follower.catchUp`. Never rejects. */
  catchUp(device: string): Promise<void>;
}

/** Devices and rules for all nodes with a label. A mesh without templates loads none of their code. */
export function templatesFeature(context: TemplatesContext, ports: TemplatesPorts): TemplatesFeature {
  const { documents, logger, state } = context;
  const loader = new RecordLoader<Templates>(
    "node templates",
    {
      logger,
      published: () => documents.mesh.collection(templatesCollection),
      isStored: () => state.exists("templates"),
    },
    async () => new (await import("./templates.ts")).Templates({ ...context, ...ports }),
  );
  const started = Promise.withResolvers<void>();
  return {
    services: [loader, backgroundService("node templates startup", async () => started.resolve())],
    procedures: [
      implement(contract.listTemplates, async () => ({ items: (await loader.ifUsed())?.list() ?? [] })),
      implement(contract.getTemplate, async ({ name }, call) => (await loader.load()).get(name, call)),
      implement(contract.setTemplate, async (spec, call) => (await loader.load()).set(spec, call)),
      withDryRun(
        implement(contract.deleteTemplate, async ({ name }, call) =>
          (await loader.load()).delete(name, call),
        ),
      ),
    ],
    signedRecords: [
      { kind: "node-template", list: async () => (await loader.ifUsed())?.records.list() ?? [] },
    ],
    conflicts: async () => (await loader.ifUsed())?.records.conflicts() ?? [],
    problems: { onRequest: async () => loader.loaded?.problems() ?? [] },
    backupParts: [backupPart(loader)],
    async prepare() {
      // Rules start first, and so can ask before this feature runs.
      await started.promise;
      await (await loader.ifUsed())?.prepare().catch(() => undefined);
    },
    async catchUp(device) {
      if (!state.exists("instances")) return;
      await started.promise;
      await (await loader.ifUsed())?.catchUp(device).catch(() => undefined);
    },
  };
}

function backupPart(loader: RecordLoader<Templates>): BackupPart<contract.TemplateSpec[]> {
  const current = async () => (await loader.ifUsed())?.specs() ?? [];
  return {
    name: "node-templates",
    description: "Node templates",
    stepTitle: "Restore template",
    signedKind: "node-template",
    schema: z.array(contract.templateSpecSchema),
    async save() {
      const specs = await current();
      return specs.length === 0 ? undefined : specs;
    },
    async compare(saved, { calls, context, suspects = [] }) {
      const specs = await current();
      const differences = saved.flatMap((spec) => {
        const { name } = spec;
        const now = specs.find((each) => each.name === name);
        if (isDeepStrictEqual(now, spec)) return [];
        const change = now === undefined ? "Create the template" : "Replace the template with the saved one";
        const problem = suspects.includes(name)
          ? "Its signature had lapsed. Review it, and save it again"
          : contract.whyNotRestorable(spec, now);
        return problem === undefined
          ? { name, change, apply: () => calls.call(contract.setTemplate, spec, context) }
          : { name, change, problem };
      });
      return { names: saved.map(({ name }) => name), differences };
    },
  };
}
