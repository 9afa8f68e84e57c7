import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { Problem } from "../components/loaded-content.tsx";
import { asChoices, Checkbox, InlineSelect } from "../forms/fields.tsx";
import { saveText } from "../forms/files.tsx";
import { LogText } from "./log-text.tsx";
import type { LocatedPod } from "./pod-table.tsx";
import { MAX_LINES, usePodLog } from "./use-pod-log.ts";

interface Properties {
  readonly pod: LocatedPod;
  readonly onClose: () => void;
}

export function PodLogDialog({
  pod: { cluster, containers, name, namespace, restarts },
  onClose,
}: Properties) {
  const [chosen, setChosen] = useState<string>();
  const [previous, setPrevious] = useState(false);
  const { container, lines, problem } = usePodLog({
    cluster,
    namespace,
    pod: name,
    container: chosen,
    previous,
  });
  const text = lines?.map((line) => line.text).join("\n") ?? "";
  return (
    <Dialog title={`Log of ${name}`} wide onClose={onClose}>
      <div class="stack">
        <div class="toolbar">
          {containers.length > 1 && (
            <InlineSelect
              label="Container"
              value={container ?? ""}
              choices={asChoices(containers)}
              onChange={setChosen}
            />
          )}
          {restarts > 0 && (
            <Checkbox value={previous} onChange={setPrevious}>
              Before the last restart
            </Checkbox>
          )}
        </div>
        <Problem text={problem} />
        {lines === null && problem === null && <p class="muted">Loading…</p>}
        {lines !== null && <LogText text={lines.length === 0 ? "The log is empty." : text} />}
        {lines?.length === MAX_LINES && <p class="muted">These are the last {MAX_LINES} lines.</p>}
        <div class="actions">
          <Button
            text="Download"
            icon="download"
            disabled={text === ""}
            onClick={() => saveText(`${name}.log`, `${text}\n`)}
          />
          <Button text="Close" onClick={onClose} />
        </div>
      </div>
    </Dialog>
  );
}
