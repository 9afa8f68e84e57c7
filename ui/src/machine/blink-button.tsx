import { blinkNode } from "@pi-controller/machine/contract";
import { useEffect, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { useClient } from "../context.ts";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";

const BLINK_MS = 60_000;

/** Blinks a node's LED for a minute, or stops that. */
export function BlinkButton({ id, disabled }: { readonly id: string; readonly disabled: boolean }) {
  const client = useClient();
  const submission = useSubmission();
  const [blinking, setBlinking] = useState<{ readonly simulated: boolean } | null>(null);
  useEffect(() => {
    if (blinking === null) return undefined;
    const timer = setTimeout(() => setBlinking(null), BLINK_MS);
    return () => clearTimeout(timer);
  }, [blinking]);
  const toggle = () =>
    void submission.run(async () => {
      const result = await client.call(blinkNode, { id, durationMs: blinking === null ? BLINK_MS : 0 });
      setBlinking(result.isBlinking ? result : null);
    });
  return (
    <>
      <div class="toolbar">
        <Button
          text={blinking === null ? "Blink LED" : "Stop blinking"}
          disabled={disabled || submission.busy}
          onClick={toggle}
        />
        {blinking !== null && (
          <span role="status">
            {blinking.simulated
              ? "This board is simulated, so no real LED blinks."
              : "Its LED blinks quickly for a minute."}
          </span>
        )}
      </div>
      <SubmissionError of={submission} />
    </>
  );
}
