import type { OperationView } from "@pi-controller/operations/contract";
import { listOperations } from "@pi-controller/operations/contract";
import { useState } from "preact/hooks";
import { useMay } from "../context.ts";
import { type Loaded, useChanges, useLoaded } from "../session/session-context.ts";
import { useSecond } from "../time/page-clock.ts";

/** The polling interval while an operation is running. Events report most changes sooner. */
const POLL_EVERY_MS = 2_000;

/** A hook dependency that changes on operation and Kubernetes events, and on every refresh. */
export function useChangeKey(): string {
  return useChanges(({ type }) => type.startsWith("operation.") || type.startsWith("kubernetes."), 1);
}

/** The latest operation on a subject, such as a cluster, or null. Polled while it is running. */
export function useLatestOperation(subject: string): Loaded<OperationView | null> {
  const maySee = useMay()("list", "operations");
  const changeKey = useChangeKey();
  const second = useSecond();
  const [isRunning, setIsRunning] = useState(false);
  const round = isRunning ? Math.floor(second / POLL_EVERY_MS) : 0;
  return useLoaded<OperationView | null>(
    async (client, call) => {
      if (!maySee) return null;
      const [latest = null] = (await client.call(listOperations, { subject, limit: 1 }, call)).items;
      setIsRunning(latest !== null && latest.endedAt === null);
      return latest;
    },
    [subject, changeKey, round],
  );
}
