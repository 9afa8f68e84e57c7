import { listOperations } from "@pi-controller/client/routes";
import type { OperationView } from "@pi-controller/operations/contract";
import { useState } from "preact/hooks";
import { useMay } from "../context.ts";
import { type Loaded, useChanges, useLoaded } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { useSecond } from "../time/page-clock.ts";

/** The polling interval while an operation is running. Events report most changes sooner. */
const POLL_EVERY_MS = 2_000;
/** While nothing runs, polling only makes up for a missed event. */
const IDLE_REFRESHES = 15;

/** A hook dependency that changes on operation and Kubernetes events, and on every refresh. */
export function useChangeKey(): string {
  return useChanges(({ type }) => type.startsWith("operation.") || type.startsWith("kubernetes."), 1);
}

/** The newest operations; none for a user who may not list them. The serving node answers without asking others. */
export function useRecentOperations(limit: number): Loaded<readonly OperationView[]> {
  const maySee = useMay()("list", "operations");
  const [isRunning, setIsRunning] = useState(false);
  return usePolled<readonly OperationView[]>(
    async (client, call) => {
      const items = maySee ? (await client.call(listOperations, { limit }, call)).items : [];
      setIsRunning(items.some(({ endedAt }) => endedAt === null));
      return items;
    },
    useChanges(({ type }) => type.startsWith("operation."), isRunning ? 1 : IDLE_REFRESHES),
  );
}

/** Subjects of different types can have the same id, and the API filters only by id. */
const SEARCHED_OPERATIONS = 5;

/**
 * The latest operation on a subject, or null. Polled while it is running and the tab is visible.
 *
 * @param type the subject's type, such as `cluster`; by default any
 */
export function useLatestOperation(subject: string, type?: string): Loaded<OperationView | null> {
  const maySee = useMay()("list", "operations");
  const changeKey = useChangeKey();
  const second = useSecond();
  const [isRunning, setIsRunning] = useState(false);
  const round = isRunning && !document.hidden ? Math.floor(second / POLL_EVERY_MS) : 0;
  return useLoaded<OperationView | null>(
    async (client, call) => {
      if (!maySee) return null;
      const limit = type === undefined ? 1 : SEARCHED_OPERATIONS;
      const { items } = await client.call(listOperations, { subject, limit }, call);
      const latest = items.find((each) => type === undefined || each.subject.type === type) ?? null;
      setIsRunning(latest !== null && latest.endedAt === null);
      return latest;
    },
    [subject, changeKey, round],
  );
}
