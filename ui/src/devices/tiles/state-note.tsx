import type { DeviceState } from "@pi-controller/device-model";
import { Ago } from "../../components/time.tsx";
import { usePeerNow } from "../../context.ts";
import { actorText, offInText } from "../texts.ts";

/** One line about a state: what is wrong, or who set it and when, or how old the reading is. */
export function StateNote({ state }: { readonly state: DeviceState }) {
  const { status, problem, changedBy, changedAt, at, until } = state;
  if (status === "stopped") return <>{actorText({ type: "stop" })}</>;
  if (status !== "ok") return <>{problem ?? "No current state"}</>;
  const time = changedBy === undefined ? at : (changedAt ?? at);
  return (
    <>
      {changedBy !== undefined && `${actorText(changedBy)} · `}
      {until !== undefined ? <Countdown until={until} /> : time !== undefined && <Ago timestamp={time} />}
    </>
  );
}

function Countdown({ until }: { readonly until: string }) {
  const now = usePeerNow();
  return now === null ? null : <time dateTime={until}>{offInText(Date.parse(until) - now)}</time>;
}
