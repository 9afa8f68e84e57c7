import { TestMesh } from "@pi-controller/feature/testing";
import { manifest } from "@pi-controller/roster/manifest";
import type { NodeUpdate } from "@pi-controller/schema";
import { updateNode } from "../contract/index.ts";
import { nodesFeature } from "../index.ts";

/** The nodes `a` and `b`, of which `b` has the first label `row=2`. */
export async function startNamingMesh() {
  const renamed: string[] = [];
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({
      nodes: nodesFeature(context, {
        events: { gaps: () => [], query: () => Promise.reject(new Error("There is no log")) },
        wear: { current: () => Promise.reject(new Error("There is no disk")) },
        prepareRename: async (node) => async () => void renamed.push(context.roster.get(node).value.name),
      }),
    }),
  });
  await mesh.add("a", { name: "b", labels: { row: "2" } });
  const { id } = mesh.node("b");
  const settle = () => mesh.clock.advance(1_000);
  async function update(change: NodeUpdate, at = "a"): Promise<void> {
    await mesh.call(updateNode, { id, ...change }, { at });
    await settle();
  }
  return {
    mesh,
    id,
    /** The names that a rename's follow-up has seen. */
    renamed,
    settle,
    update,
    featureAt: (at = "a") => mesh.peer(at).features.nodes,
    read: (at = "a") => mesh.peer(at).contextOf(manifest).roster.get(id).value,
  };
}
