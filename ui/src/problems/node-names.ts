import type { ProblemDescription, ProblemView } from "@pi-controller/problems/contract";
import type { NodeView } from "@pi-controller/schema";

/** Where problems name a node. Elsewhere, a name such as `backup` may be an ordinary word, or part of a command. */
const NODE_PLACE = /(^|\b(?:[Oo]n|of|answering|old) )([a-z\d][a-z\d-]*)/g;

/** Replaces the names of nodes in a problem by their display names. Peers use the names, which `pictl` and alerts need. */
export function withNodeDisplayNames(
  problem: ProblemView,
  nodes: readonly Pick<NodeView, "displayName" | "name">[],
): ProblemView {
  const shown = (name: string) => nodes.find((node) => node.name === name)?.displayName ?? name;
  const rename = <Entry extends ProblemDescription>(entry: Entry): Entry => {
    // A key has the ids of nodes, so a name in it is that of an app, a job or the like.
    const others = entry.key.split(" ");
    const inText = (text: string) =>
      text.replace(NODE_PLACE, (all, before: string, word: string) =>
        others.includes(word) ? all : before + shown(word),
      );
    return { ...entry, title: inText(entry.title), text: inText(entry.text), nodes: entry.nodes.map(shown) };
  };
  return { ...rename(problem), effects: problem.effects.map(rename) };
}
