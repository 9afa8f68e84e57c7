import type { ConnectionGater } from "@pi-controller/mesh";
import type { NodeId } from "@pi-controller/schema";
import type { Trust } from "./trust.ts";

/** Allows connections only with valid members. Any other node may prove that it is one, unless it was revoked or left. */
export function memberGater(trust: Pick<Trust, "view" | "observe">, self: NodeId): ConnectionGater {
  return {
    allows: (peer) => peer === self || trust.view.members.has(peer),
    isUnknown: (peer) => !trust.view.revocations.has(peer),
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
