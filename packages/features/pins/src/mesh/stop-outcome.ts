import type { NodeId } from "@pi-controller/schema";
import type { StopList } from "../contract/schemas/safety.ts";
import type { StopOutcome } from "../owner/pin-owner.ts";

/** How one node has responded to a stop. */
export interface StopResponse {
  readonly node: NodeId;
  readonly nodeName: string;
  readonly isConfirmed: boolean;
  readonly problems?: StopOutcome | undefined;
}

/** Completes the list of stops to the answer to a stop, which says first what has happened to the outputs. */
export function withOutcome(list: StopList, responses: readonly StopResponse[]): StopList {
  const unconfirmed = responses.filter(({ isConfirmed }) => !isConfirmed);
  const unsafe = responses.filter(({ problems }) => problems !== undefined && problems.unsafe.length > 0);
  const unsaved = responses.filter(({ problems }) => problems?.isSaved === false);
  const unprotected = list.unprotected.filter(({ node }) => responses.some((each) => each.node === node));
  const exceptions = [
    ...unsafe.map(
      ({ nodeName, problems }) => `${problems?.unsafe.join(", ")} on ${nodeName} did not respond`,
    ),
    ...(unconfirmed.length > 0 ? [`${namesOf(unconfirmed)} did not confirm the stop`] : []),
    ...(unprotected.length > 0 ? ["some devices have no safe transaction"] : []),
  ];
  const outputs =
    exceptions.length > 0
      ? `Some outputs may still be on: ${exceptions.join("; ")}. The others are in their safe state.`
      : `The outputs of ${responses.length === 1 ? namesOf(responses) : "all nodes"} are in their safe state.`;
  const disk = `The stop is not saved yet on ${namesOf(unsaved)}, whose disk is slow or cannot be written. Until it is, a power cut or reboot there may end it.`;
  return {
    summary: unsaved.length > 0 ? `${outputs} ${disk}` : outputs,
    ...(unsafe.length > 0 && { unsafe: unsafe.map(({ node }) => node) }),
    ...(unsaved.length > 0 && { unsaved: unsaved.map(({ node }) => node) }),
    ...list,
    unconfirmed: unconfirmed.map(({ node }) => node),
  };
}

function namesOf(responses: readonly StopResponse[]): string {
  return responses.map(({ nodeName }) => nodeName).join(", ");
}
