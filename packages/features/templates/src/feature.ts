import type { Feature } from "@pi-controller/feature";
import { withResources } from "@pi-controller/feature/resources";
import { implement, withDryRun } from "@pi-controller/procedures";
import * as contract from "./contract/index.ts";
import type { Follower } from "./follower.ts";
import type { TemplatesContext, TemplatesPorts } from "./ports.ts";
import { Templates } from "./templates.ts";

export type { TemplatesPorts } from "./ports.ts";

export interface TemplatesFeature extends Feature, Pick<Follower, "catchUp" | "prepare"> {
  specs(): contract.TemplateSpec[];
}

/** Devices and rules for all nodes with a label. */
export function templatesFeature(context: TemplatesContext, ports: TemplatesPorts): TemplatesFeature {
  const templates = new Templates({ ...context, ...ports });
  const { follower, store } = templates;
  return withResources([store], {
    services: [follower],
    procedures: [
      implement(contract.listTemplates, () => ({ items: templates.list() })),
      implement(contract.getTemplate, ({ name }, call) => templates.get(name, call)),
      implement(contract.setTemplate, (request, call) => templates.set(request, call)),
      withDryRun(implement(contract.deleteTemplate, ({ name }, call) => templates.delete(name, call))),
      ...follower.onNodes.procedures,
    ],
    problems: { onRequest: async () => templates.problems() },
    specs: () => store.all().map(({ spec }) => spec),
    prepare: () => follower.prepare(),
    catchUp: (device) => follower.catchUp(device),
  } satisfies TemplatesFeature);
}
