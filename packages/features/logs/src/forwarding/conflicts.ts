import type { MeshContext } from "@pi-controller/feature";
import type { Conflict, ConflictSide } from "@pi-controller/feature/conflicts";
import type { SignedCollection } from "@pi-controller/feature/signed-collection";
import { disableForwarding, setForwarding } from "../contract/index.ts";
import { describeDecision } from "./decisions.ts";
import { DECISION_KIND, type Decision, MAY_FORWARD } from "./records.ts";

interface Components extends Pick<MeshContext, "calls"> {
  readonly decisions: Pick<SignedCollection<Decision>, "discard">;
}

export function conflictOf({ calls, decisions }: Components, lost: Decision, current: Decision): Conflict {
  const { settings } = lost;
  return {
    kind: DECISION_KIND,
    key: `${lost.revision} ${current.revision}`,
    lost: sideOf(lost),
    current: sideOf(current),
    page: "logs/forwarding",
    right: MAY_FORWARD,
    async restore(call) {
      if (settings === null) await calls.call(disableForwarding, {}, call);
      else await calls.call(setForwarding, settings, call);
      await decisions.discard(lost, call);
    },
    discard: (call) => decisions.discard(lost, call),
  };
}

function sideOf(decision: Decision): ConflictSide {
  return { description: describeDecision(decision), content: decision.settings };
}
