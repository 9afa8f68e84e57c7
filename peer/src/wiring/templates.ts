// Node templates, and the signing of the labels that decide which nodes follow them.
import { approveNode, approveNodeWithLogin } from "@pi-controller/access/contract";
import { manifests } from "@pi-controller/catalog/manifests";
import type { DevicesFeature } from "@pi-controller/devices";
import type { Feature } from "@pi-controller/feature";
import { updateNode } from "@pi-controller/nodes/contract";
import type { Implementation } from "@pi-controller/procedures";
import { nodesCollection } from "@pi-controller/roster";
import type { RulesFeature } from "@pi-controller/rules";
import { Subscriptions } from "@pi-controller/runtime";
import type { Labels, NodeId } from "@pi-controller/schema";
import { type TemplatesFeature, templatesFeature } from "@pi-controller/templates";
import type { ContextFactory, Member } from "../member/feature-context.ts";

interface Needs {
  readonly devices: DevicesFeature;
  readonly rules: RulesFeature;
  readonly isTakingOver: () => boolean;
  readonly otherLabelKeys: () => readonly string[];
}

export function createTemplates(
  member: Member,
  context: ContextFactory,
  { devices, isTakingOver, otherLabelKeys, rules }: Needs,
): TemplatesFeature {
  const own = context(manifests.templates);
  return templatesFeature(own, {
    devices: devices.forTemplates,
    rules: () => rules.forTemplates(),
    rulesStarted: () => rules.started(),
    isTakingOver,
    otherLabelKeys,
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

/** Each has the node's `id`, and all its `labels` if it changes them. */
const LABELLING: readonly string[] = [approveNode.name, approveNodeWithLogin.name, updateNode.name];

/** Makes the procedures that label a node also sign those labels as their caller. */
export function signingLabels(feature: Feature, { documents }: Member, templates: TemplatesFeature): Feature {
  const signing = (each: Implementation): Implementation => ({
    ...each,
    async run(input, call) {
      const { id, labels } = input as { readonly id: NodeId; readonly labels?: Labels };
      const before = documents.mesh.collection(nodesCollection).get(id)?.labels ?? {};
      const output = await each.run(input, call);
      if (labels !== undefined) await templates.signLabels(id, before, labels, call);
      return output;
    },
  });
  const { procedures = [] } = feature;
  return {
    ...feature,
    procedures: procedures.map((each) => (LABELLING.includes(each.definition.name) ? signing(each) : each)),
  };
}
