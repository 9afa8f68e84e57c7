import * as contract from "@pi-controller/power/contract";
import type { Resource } from "../resources/resource.ts";
import { ResourceList } from "../resources/sections.tsx";
import { useSession } from "../session/session-context.ts";

interface Properties {
  readonly nodes: readonly contract.NodePower[];
  readonly onChange: () => void;
}

export function ProtectionsSection({ nodes, onChange }: Properties) {
  const names = useSession().names.value;
  const choices = Object.fromEntries(nodes.map(({ id, name }) => [id, names.get(id) ?? name]));
  const resource: Resource<{ readonly node: string; readonly reason: string }> = {
    noun: "protection",
    contract,
    get: contract.getProtection,
    save: contract.protectNode,
    remove: contract.unprotectNode,
    words: { add: "Protect a node…", remove: "Remove" },
    titleOf: ({ node }) => `the protection of ${choices[node] ?? node}`,
    fields: { node: { choices }, reason: { hint: "Optional. Shown in every plan that skips it" } },
  };
  const value = nodes.flatMap(({ id, protection }) => (protection ? { node: id, ...protection } : []));
  return (
    <ResourceList
      resource={resource}
      loaded={{ value, error: null, reload: onChange }}
      title="Protected nodes"
      manual="guides/power#protect-a-node"
      lead="This page skips them. You can still restart one from its own page."
      empty="No node is protected."
    />
  );
}
