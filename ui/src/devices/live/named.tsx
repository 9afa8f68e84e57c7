import type { CoreClient } from "@pi-controller/client/core";
import { listRules } from "@pi-controller/client/routes";
import { capitalized } from "@pi-controller/device-model";
import { useUserNames } from "../../components/user-name.tsx";
import { useMay, usePrincipal } from "../../context.ts";
import { useLoaded } from "../../session/session-context.ts";
import { namesIn, withDisplayNames } from "../display-names.ts";
import { useDeviceStore } from "./use-devices.ts";

type Items = readonly { readonly name: string; readonly displayName?: string | undefined }[];

/** A page has many such texts, which share one request for this long. */
const SHARE_MS = 60_000;

let request: { readonly atMs: number; readonly items: Promise<Items> } | undefined;

/** A reason or a cause, with the display names of its devices, rules and users. */
export function Named({
  text,
  startsSentence = false,
}: {
  readonly text: string;
  readonly startsSentence?: boolean;
}) {
  const { displayName, userName } = usePrincipal();
  const { devices, rules: enabled } = namesIn(useDeviceStore().devices.value ?? []);
  const rules = useRules([...text.matchAll(/rule ([a-z\d-]+)/g)].some(([, name = ""]) => !enabled.has(name)));
  const users = useUserNames(mayNameOthers(text, userName));
  const names = {
    devices,
    rules: new Map([...byName(rules), ...enabled]),
    users: byName([...users, { name: userName, displayName }]),
  };
  const shown = withDisplayNames(text, names);
  return <>{startsSentence ? capitalized(shown) : shown}</>;
}

/** The session has the user's own display name, so only other names need the list. */
function mayNameOthers(text: string, userName: string): boolean {
  return (
    text.includes("wants it") || [...text.matchAll(/by ([^\s,:]+)/g)].some(([, name]) => name !== userName)
  );
}

function useRules(isNeeded: boolean): Items {
  const isWanted = useMay()("list", "rules") && isNeeded;
  return useLoaded(async (client) => (isWanted ? shared(client) : []), [isWanted]).value ?? [];
}

function shared(client: CoreClient): Promise<Items> {
  const [atMs, last] = [performance.now(), request];
  if (last !== undefined && atMs - last.atMs < SHARE_MS) return last.items;
  const items = client.call(listRules, {}).then(
    (list): Items => list.items,
    // The plain names will do until the next attempt.
    () => {
      request = undefined;
      return [];
    },
  );
  request = { atMs, items };
  return items;
}

function byName(items: Items): Map<string, string> {
  return new Map(items.map(({ displayName, name }) => [name, displayName ?? name]));
}
