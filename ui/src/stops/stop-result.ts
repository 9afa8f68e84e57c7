import type { StopList } from "@pi-controller/pins/contract";
import { hasStopProblem } from "./active-stops.ts";

/** The heading and first paragraph for the response to a stop. */
export function stopResult(response: StopList): { readonly title: string; readonly text: string } {
  const { summary, unconfirmed, unsafe } = response;
  const problem = hasStopProblem(response) || unconfirmed.length > 0 ? summary : undefined;
  const text = problem ?? "They stay in their safe state until the stop is cleared.";
  if (unsafe !== undefined) return { title: "Not all outputs are stopped", text };
  return {
    title: unconfirmed.length > 0 ? "Not all nodes have confirmed the stop" : "Outputs are stopped",
    text,
  };
}
