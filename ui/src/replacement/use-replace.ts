import {
  continuationOf,
  getReplacement,
  type ReplacementRequest,
  replaceNode,
} from "@pi-controller/nodes/contract";
import { useEffect, useRef } from "preact/hooks";
import { useClient } from "../context.ts";
import { CONFIRMED, CONFIRMED_AT_OTHER_NODE } from "../forms/form.tsx";

export type Replace = (request: ReplacementRequest & { readonly password: string }) => Promise<void>;

/**
 * Starts replacements, and continues them after interruptions. The password stays in memory until they end or the user leaves the page.
 *
 * @param polled changes with each of the page's refreshes
 */
export function useReplace(polled: unknown): Replace {
  const client = useClient();
  const started = useRef(new Map<string, ReturnType<typeof continuationOf>>()).current;
  useEffect(() => {
    for (const [oldNode, keepGoing] of started) {
      // The page's list may be from before the start. After a failure, the page still offers to continue by hand.
      void client.call(getReplacement, { oldNode }, CONFIRMED).then(
        async (current) => (await keepGoing(current).catch(() => false)) || started.delete(oldNode),
        () => undefined,
      );
    }
  }, [client, polled, started]);
  return async (request) => {
    const start = () => client.call(replaceNode, request, CONFIRMED_AT_OTHER_NODE);
    started.set((await start()).node, continuationOf(start));
  };
}
