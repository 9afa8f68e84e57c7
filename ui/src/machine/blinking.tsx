import { blinkNode } from "@pi-controller/machine/contract";
import { useEffect, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { useClient } from "../context.ts";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";

const BLINK_MS = 60_000;

/** A button that blinks a node's LED or stops that, and the text to show meanwhile. */
export function useBlinking(id: string, isDisabled: boolean) {
  const client = useClient();
  const submission = useSubmission();
  const [blinking, setBlinking] = useState<{ readonly id: string; readonly simulated: boolean } | null>(null);
  const isBlinking = blinking?.id === id;
  useEffect(() => {
    if (blinking === null) return undefined;
    const timer = setTimeout(() => setBlinking(null), BLINK_MS);
    return () => clearTimeout(timer);
  }, [blinking]);
  const toggle = () =>
    void submission.run(async () => {
      const { simulated } = await client.call(blinkNode, { id, durationMs: isBlinking ? 0 : BLINK_MS });
      setBlinking(isBlinking ? null : { id, simulated });
    });
  return {
    button: (
      <Button
        text={isBlinking ? "Stop blinking" : "Blink LED"}
        disabled={isDisabled || submission.busy}
        onClick={toggle}
      />
    ),
    status: (
      <>
        <SubmissionError of={submission} />
        {isBlinking && (
          <p role="status">
            {blinking.simulated
              ? "This board is simulated, so no real LED blinks."
              : "Its LED blinks quickly for a minute."}
          </p>
        )}
      </>
    ),
  };
}
