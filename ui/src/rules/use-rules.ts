import { listRules } from "@pi-controller/client/routes";
import type { Rule } from "@pi-controller/rules/contract";
import { type Loaded, useChanges } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";

/** The rules and their status, kept current. @param device only those that watch or set it */
export function useRules(device?: string): Loaded<{ items: Rule[]; deleting?: Rule[] | undefined }> {
  const changes = useChanges(({ type }) => type.startsWith("rules.") || type.startsWith("devices."), 1);
  return usePolled(
    (client, call) => client.call(listRules, device === undefined ? {} : { device }, call),
    changes,
    [device],
  );
}
