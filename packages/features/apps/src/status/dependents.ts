import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { AppsComponents } from "../components.ts";
import { readNetworkUsers } from "../node-procedures.ts";

const MAX_REMARKS = 10;

/** Names the apps and containers that lose their connection to an app when it leaves these nodes. A node that cannot tell adds nothing. */
export async function remarksOnDependents(
  { calls }: Pick<AppsComponents, "calls">,
  { name, nodes }: { readonly name: string; readonly nodes: readonly NodeId[] },
  call: CallContext,
): Promise<string[]> {
  const answers = await Promise.allSettled(
    nodes.map((node) => calls.call(readNetworkUsers, { node, name }, call)),
  );
  const remarks = answers
    .flatMap((answer) => (answer.status === "fulfilled" ? answer.value.items : []))
    .map((user) => {
      const who = user.app === null ? `The container ${user.name}` : `The app ${user.app}`;
      return `${who} will no longer reach ${name} on the network ${user.network}.`;
    });
  return [...new Set(remarks)].slice(0, MAX_REMARKS);
}
