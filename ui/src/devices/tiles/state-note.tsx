import type { DeviceKind, DeviceState } from "@pi-controller/device-model";
import { Ago, Moment } from "../../components/time.tsx";
import { usePeerNow } from "../../context.ts";
import { clockText, type NotePart, noteOf, remainingText } from "../texts.ts";

interface Properties {
  readonly kind: DeviceKind;
  readonly state: DeviceState;
  readonly brief?: boolean;
}

/** One line about a state; see `noteOf`. */
export function StateNote({ kind, state, brief = false }: Properties) {
  return (
    <>
      {noteOf(kind, state, brief).map((part) =>
        typeof part === "string" ? part : <NoteTime key={part.time} {...part} />,
      )}
    </>
  );
}

function NoteTime({ at, time }: Exclude<NotePart, string>) {
  const now = usePeerNow();
  if (time === "ago") return <Ago timestamp={at} />;
  if (now === null) return null;
  const text =
    time === "since" || time === "until"
      ? `${time} ${clockText(at, now)}`
      : `${time === "on-in" ? "on" : "off"} in ${remainingText(Date.parse(at) - now)}`;
  return <Moment timestamp={at} text={text} />;
}
