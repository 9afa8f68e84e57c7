import type { ClusterPin } from "../contract/cluster-pins.ts";
import { annotatedNodeOf } from "../controller/claims-api.ts";
import { type Claim, reservationFor } from "../controller/wanted.ts";
import type { KnownPins } from "./known-pins.ts";

const MOST_CHARACTERS = 500;

/** The state of a custom resource, according to its status. */
export function viewOfObject(claim: Claim, known: KnownPins): ClusterPin {
  const { kind, object } = claim;
  const { creationTimestamp, name, namespace } = object.metadata;
  const { assignedNode, conditions = [], reservation } = object.status ?? {};
  const find = (wanted: string) => conditions.find(({ type }) => type === wanted);
  const [reserved, ready] = [find("Reserved"), find("Ready")];
  const state = stateOf(claim, reserved?.status, ready?.status);
  const kubeName = assignedNode ?? (state === "releasing" ? annotatedNodeOf(object) : undefined);
  const why = ready?.message ?? "The cluster's pins controller has not processed it yet";
  return {
    kind,
    namespace,
    name,
    resources: [
      known.reservation(reservation)?.resource ?? reservationFor(claim).resource.replace(/^(?=\d)/, "GPIO"),
    ],
    ...placeOf(kubeName, known),
    state,
    since: object.metadata.deletionTimestamp ?? ready?.lastTransitionTime ?? creationTimestamp,
    message: state === "ready" || state === "releasing" ? null : shortened(why),
    pods: [],
  };
}

function stateOf({ object }: Claim, reserved: string | undefined, ready: string | undefined) {
  if (object.metadata.deletionTimestamp !== undefined) return "releasing";
  if (reserved === "Unknown") return "unknown";
  if (reserved !== "True") return "pending";
  return ready === "True" ? "ready" : "not-ready";
}

export function placeOf(
  kubeName: string | undefined,
  known: KnownPins,
): Pick<ClusterPin, "node" | "kubeName"> {
  return { node: known.node(kubeName)?.node ?? null, kubeName: kubeName ?? null };
}

export function shortened(text: string): string {
  return text.length > MOST_CHARACTERS ? `${text.slice(0, MOST_CHARACTERS - 1)}…` : text;
}
