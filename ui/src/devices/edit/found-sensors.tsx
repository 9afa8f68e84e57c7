import { type FoundSensor, scanSensors } from "@pi-controller/sensors/contract";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { Problem } from "../../components/loaded-content.tsx";
import { useLoaded } from "../../session/session-context.ts";
import { onChip, type Values } from "./draft.ts";

interface Properties {
  readonly node: string;
  /** The pin on which a repeated scan starts a 1-Wire bus. The first scan changes nothing on the node. */
  readonly oneWireGpio: number | undefined;
  readonly values: Values;
  readonly onChange: (changed: Values) => void;
}

/** Scans the node, and offers the unused sensors that it finds. */
export function FoundSensors({ node, oneWireGpio, values, onChange }: Properties) {
  const [request, setRequest] = useState<{ readonly oneWireGpio?: number }>({});
  const [answered, setAnswered] = useState<object | null>(null);
  const scan = useLoaded(
    (client, call) =>
      client
        .call(scanSensors, { node, ...request }, { ...call, timeoutMs: 60_000 })
        .finally(() => setAnswered(request)),
    [request],
  );
  const busy = answered !== request;
  const unused = scan.value?.items.filter(({ inUse }) => !inUse) ?? [];
  return (
    <fieldset class="rows found-sensors">
      <legend>Found on this node</legend>
      <div class="button-group">
        {unused.map((found) => (
          <Button
            key={found.location}
            text={`${found.chips.join(" / ").toUpperCase() || "Unknown chip"} · ${found.location}`}
            aria-pressed={isChosen(found, values)}
            disabled={found.source === undefined}
            onClick={() => found.source && onChange(onChip(found.source))}
          />
        ))}
      </div>
      <Problem what="The scan failed" text={scan.error?.message} manual={scan.error?.details.manual} />
      <p class="hint">
        <span role="status">
          {busy
            ? "Looking for sensors…"
            : [unused.length === 0 ? "No new sensors." : "", ...(scan.value?.hints ?? [])].join(" ")}
        </span>{" "}
        <Button
          text="Look for sensors"
          look="inline"
          disabled={busy}
          onClick={() => setRequest(oneWireGpio === undefined ? {} : { oneWireGpio })}
        />
      </p>
    </fieldset>
  );
}

function isChosen({ source, chips }: FoundSensor, values: Values): boolean {
  if (source === undefined || !chips.includes(values.chip ?? "")) return false;
  const found = onChip(source);
  return (["bus", "address", "serial"] as const).every((setting) => found[setting] === values[setting]);
}
