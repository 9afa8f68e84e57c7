import type { NodeView } from "@pi-controller/schema";
import { Banner } from "../components/notices.tsx";
import { shownName } from "../format/names.ts";
import { shownPath } from "../route/shown-path.ts";
import { useNodes, useSession } from "../session/session-context.ts";
import { HOME, OVERVIEW } from "../start/start-page.ts";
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

/** Names the nodes that are down, except on the pages that list problems. */
export function NodesDownBanner() {
  const down = useDownNodes();
  if (down.length === 0 || [HOME, OVERVIEW].includes(shownPath.value)) return null;
  return (
    <Banner kind={down.every(wasShutDown) ? "info" : "bad"} label="Outage" role="status">
      <p>
        <strong>{downSentence(down.map(shownName))}.</strong> <a href={detailsPath(down)}>Details</a>
      </p>
    </Banner>
  );
}
