import { manifests } from "@pi-controller/catalog/manifests";
import type { DevicesFeature } from "@pi-controller/devices";
import { nodesCollection } from "@pi-controller/roster";
import type { RulesFeature } from "@pi-controller/rules";
import { Subscriptions } from "@pi-controller/runtime";
import { type TemplatesFeature, type TemplatesPorts, templatesFeature } from "@pi-controller/templates";
import type { ContextFactory, Member } from "../member/feature-context.ts";

interface Needs {
  readonly devices: DevicesFeature;
  readonly rules: RulesFeature;
  readonly isTakingOver: () => boolean;
  readonly labels: TemplatesPorts["labels"];
}

export function createTemplates(
  member: Member,
  context: ContextFactory,
  { devices, isTakingOver, labels, rules }: Needs,
): TemplatesFeature {
  const own = context(manifests.templates);
  return templatesFeature(own, {
    devices: devices.forTemplates,
    rules: () => rules.forTemplates(),
    rulesStarted: () => rules.started(),
    isTakingOver,
    labels,
    cardLabels: async () => (await import("../storage/card-labels.ts")).readCardLabels(member.config.dataDir),
    observeNode(listener) {
      const subscriptions = new Subscriptions();
      subscriptions.add(
        devices.directory.observe(listener),
        rules.observeOwn(listener),
        own.documents.mesh.collection(nodesCollection).observe((changes) => {
          if (changes.some(({ id }) => id === own.nodes.self)) listener();
        }),
      );
      return () => subscriptions.end();
    },
  });
}
