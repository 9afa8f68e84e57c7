import "./workloads.css";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { Problem } from "../components/loaded-content.tsx";
import { asChoices, Checkbox, InlineSelect } from "../forms/fields.tsx";
import { saveText } from "../forms/files.tsx";
import type { LocatedPod } from "./pod-table.tsx";
import { MAX_LINES, usePodLog } from "./use-pod-log.ts";

/** Within this distance from the end, the view keeps up with new lines. */
const STICKY_PX = 40;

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

function LogText({ text }: { readonly text: string }) {
  const view = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    if (isAtEnd.current) view.current?.scrollTo({ top: view.current.scrollHeight });
  }, [text]);
  return (
    <div
      class="program-output"
      role="log"
      aria-label="Log"
      // A screen reader could not keep up with a program.
      aria-live="off"
      // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions have to take the focus
      tabIndex={0}
      ref={view}
      onScroll={({ currentTarget: { clientHeight, scrollHeight, scrollTop } }) => {
        isAtEnd.current = scrollHeight - scrollTop - clientHeight < STICKY_PX;
      }}
    >
      {text}
    </div>
  );
}
