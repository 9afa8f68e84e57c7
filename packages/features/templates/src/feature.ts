import type { Feature } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { type Saved, withResources } from "@pi-controller/feature/resources";
import { implement, withDryRun } from "@pi-controller/procedures";
import { withJobNodes } from "./backup-part.ts";
import * as contract from "./contract/index.ts";
import type { Follower } from "./follower.ts";
import { grantedDigest, type JobClaim } from "./job-grants.ts";
import type { TemplatesContext, TemplatesPorts } from "./ports.ts";
import { Templates } from "./templates.ts";

export type { TemplatesPorts } from "./ports.ts";

export interface TemplatesFeature extends Feature, Pick<Follower, "catchUp" | "prepare"> {
  specs(): contract.TemplateSpec[];
  /** The signature of a template's latest version, with which its rules run jobs. A rule's own copy is behind until a pass renews it. */
  grantOf(template: string): Promise<string | undefined>;
  /** See `grantedDigest`. */
  grantedDigest(claim: JobClaim): string | undefined;
}

/** Devices and rules for all nodes with a label. */
export function templatesFeature(context: TemplatesContext, ports: TemplatesPorts): TemplatesFeature {
  const components = { ...context, ...ports };
  const templates = new Templates(components);
  const { follower, store } = templates;
  const feature = withResources([store], {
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
    async grantOf(template) {
      await store.log.adopt();
      return store.latestOf(template)?.signature;
    },
    grantedDigest: (claim) => grantedDigest(components, store, claim),
    prepare: () => follower.prepare(),
    catchUp: (device) => follower.catchUp(device),
  } satisfies TemplatesFeature);
  const standard = feature.backupParts?.[0] as BackupPart<Saved<contract.TemplateSpec>>;
  return { ...feature, backupParts: [withJobNodes(standard, templates)] };
}
