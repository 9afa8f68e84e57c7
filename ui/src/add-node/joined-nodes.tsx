import { useState } from "preact/hooks";
import { shownName } from "../format/names.ts";
import { useNodes } from "../session/session-context.ts";

/** Names the nodes that have joined since it was first shown. */
export function JoinedNodes({ waiting }: { readonly waiting: string }) {
  const peers = useNodes().filter(({ kind }) => kind === "peer");
  const [knownIds] = useState(() => new Set(peers.map(({ id }) => id)));
  const names = peers.filter(({ id }) => !knownIds.has(id)).map((node) => shownName(node));
  return (
    <p class="waiting" role="status">
      {names.length === 0
        ? waiting
        : `${names.join(", ")} ${names.length === 1 ? "has" : "have"} joined the mesh.`}
    </p>
  );
}
