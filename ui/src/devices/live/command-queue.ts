import { MeshError } from "@pi-controller/schema";
import { isUnreachable } from "../../connection/connection.ts";
import { latestWrite } from "../../pins/latest-write.ts";
import type { Command } from "./device-store.ts";

/** Carries out commands, like `DeviceStore.operate`. */
export interface Operator {
  operate(name: string, command: Command, onWaiting: () => void): Promise<void>;
}

/** The control that sends the commands. */
interface Sender {
  isMounted(): boolean;
  /** Called after each command, with null if it has succeeded. */
  setProblem(problem: string | null): void;
}

/**
 * Sends a control's commands one at a time. A waiting command is still sent after the user has left the control, but not if
 * the one before it got no answer: it would be late, and nobody would see it coming.
 *
 * @returns a function like `Control.send`
 */
export function commandQueue(
  operator: Operator,
  name: string,
  sender: Sender,
): (command: Command) => Promise<void> {
  let isAbandoned = false;
  const fail = (error: unknown) => {
    isAbandoned ||= isUnreachable(error) && !sender.isMounted();
    sender.setProblem(error instanceof MeshError ? error.message : String(error));
  };
  return latestWrite(`devices/${name}`, async (command: Command) => {
    if (isAbandoned) return;
    // An "off" must not queue behind an "on" that waits for a dead time, or the output would go on first.
    await new Promise<void>((proceed) => {
      void operator
        .operate(name, command, proceed)
        .then(() => sender.setProblem(null), fail)
        .then(proceed);
    });
  });
}
