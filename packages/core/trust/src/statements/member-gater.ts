import type { ConnectionGater } from "@pi-controller/mesh";
import type { NodeId } from "@pi-controller/schema";
import type { Trust } from "./trust.ts";

/** Allows connections only with valid members. */
export function memberGater(trust: Pick<Trust, "view" | "observe">, self: NodeId): ConnectionGater {
  return {
    allows: (peer) => peer === self || trust.view.members.has(peer),
    observe(listener) {
      let { members } = trust.view;
      return trust.observe((view) => {
        const gone = [...members.keys()].some((node) => !view.members.has(node));
        ({ members } = view);
        if (gone) listener();
      });
    },
  };
}
