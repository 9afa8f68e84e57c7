import type { NodeView } from "@pi-controller/schema";
import { Banner } from "../components/notices.tsx";
import { shownName } from "../format/names.ts";
import { formatDuration } from "../format/time.ts";
import { AttentionItem } from "../overview/attention-item.tsx";
import { path } from "../route/location.ts";
import { useAge, useNodes, useSession } from "../session/session-context.ts";
import { downNodes, downSentence } from "./down-nodes.ts";
import { nodePath } from "./paths.ts";

/** Empty while the serving peer is offline, because its last report may no longer be true. */
function useDownNodes(): readonly NodeView[] {
  const { lost, mesh } = useSession();
  const nodes = useNodes();
  return lost.value ? [] : downNodes(nodes, mesh.value?.value);
}

const wasShutDown = ({ membership }: NodeView) => membership.state === "left";

function detailsPath([first, second]: readonly NodeView[]): string {
  return first !== undefined && second === undefined ? nodePath(first.id) : "nodes?sort=state";
}

/** Names the nodes that are down, on every page but the overview, which lists them itself. */
export function NodesDownBanner() {
  const down = useDownNodes();
  if (down.length === 0 || path.value === "/") return null;
  return (
    <Banner kind={down.every(wasShutDown) ? "info" : "bad"} label="Outage" role="status">
      <p>
        <strong>{downSentence(down.map(shownName))}.</strong> <a href={detailsPath(down)}>Details</a>
      </p>
    </Banner>
  );
}

/** One item for the nodes that have failed, and one for those that were shut down. */
export function NodesDownAttention() {
  const down = useDownNodes();
  const failed = down.filter((node) => !wasShutDown(node));
  const off = down.filter(wasShutDown);
  const about = (nodes: readonly NodeView[]) => ({
    title: downSentence(nodes.map(shownName)),
    link: { href: detailsPath(nodes), text: "Details" },
  });
  const silentMs = useAge(failed.length === 1 ? (failed[0]?.lastSeen ?? null) : null);
  return (
    <>
      {failed.length > 0 && (
        <AttentionItem severity="critical" manual="concepts/failures" {...about(failed)}>
          {silentMs !== null && `No response for ${formatDuration(silentMs)}. `}
          Check the power supply and the network.
        </AttentionItem>
      )}
      {off.length > 0 && (
        <AttentionItem severity="info" {...about(off)}>
          {off.length === 1 ? "It was" : "They were"} shut down.
        </AttentionItem>
      )}
    </>
  );
}
