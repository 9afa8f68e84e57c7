import type { Feature } from "@pi-controller/feature";
import { demand, implement } from "@pi-controller/procedures";
import { backgroundService } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { getLinks, probeLink, testBandwidth } from "../contract/index.ts";
import type { LinkPorts } from "../ports.ts";
import type { LinksContext } from "./components.ts";
import type { Diagnostics } from "./diagnostics.ts";
import { LinkProblems } from "./link-problems.ts";
import { acceptTest, PING_METHOD, REPORT_METHOD, releaseTest, runTest, TRANSFER_METHOD } from "./protocol.ts";

interface Pair {
  readonly from: NodeId;
  readonly to: NodeId;
}

/** Problems with links; and the link map, the probe and the bandwidth test, whose code is loaded on first use. */
export function linksFeature(context: LinksContext, { connector, network }: LinkPorts): Feature {
  const problems = new LinkProblems({ ...context, connector, network });
  let loading: Promise<Diagnostics> | undefined;
  function load(): Promise<Diagnostics> {
    loading ??= import("./diagnostics.ts").then(({ createDiagnostics }) =>
      createDiagnostics({ ...context, connector, network }),
    );
    return loading;
  }

  return {
    procedures: [
      implement(getLinks, async ({ node }, call) => {
        // As in the snapshot, the right to the topology alone does not reveal the nodes.
        demand(call.requester, { verb: "list", resource: "nodes" });
        return (await load()).maps.get(node);
      }),
      implement(probeLink, async (pair) => (await load()).probe(pair), isSamePair),
      implement(testBandwidth, async (test, call) => (await load()).coordinate(test, call)),
      implement(acceptTest, async (test) => (await load()).bandwidth.accept(test)),
      implement(runTest, async (test) => (await load()).bandwidth.run(test), isSamePair),
      implement(releaseTest, async ({ id }) => (await load()).bandwidth.release(id)),
    ],
    problems: { current: () => problems.current() },
    services: [
      backgroundService("topology", (subscriptions) => {
        for (const node of context.membership.all()) problems.onMember(node);
        subscriptions.add(
          context.membership.observe((node) => problems.onMember(node)),
          network.observe((event) => problems.onNetworkEvent(event)),
          network.handle(PING_METHOD, async () => new Uint8Array()),
          network.handle(REPORT_METHOD, async (request) => (await load()).reporter.answer(request)),
          network.handle(TRANSFER_METHOD, async (request) => (await load()).bandwidth.answer(request)),
        );
      }),
    ],
  };
}

function isSamePair(output: Pair, input: Pair): boolean {
  return output.from === input.from && output.to === input.to;
}
