import { listViews } from "@pi-controller/client/routes";
import { MeshError } from "@pi-controller/schema";
import type { View } from "@pi-controller/views/contract";
import { signal } from "@preact/signals";
import { useLayoutEffect } from "preact/hooks";
import { usePrincipal } from "../context.ts";
import { usePassiveDeviceStore } from "../devices/live/use-devices.ts";
import { mayListDevices } from "../devices/rights.ts";
import type { PeerSession } from "../session/peer-session.ts";
import { useSession } from "../session/session-context.ts";

/** About every 30 seconds. */
const EVERY_REFRESHES = 15;

/** The views that the user may open. They outlast a page, so that going back to a view needs no request. */
class ViewList {
  /** Null until the first response. */
  readonly views = signal<readonly View[] | null>(null);
  readonly #session: PeerSession;
  #requests = 0;

  constructor(session: PeerSession) {
    this.#session = session;
  }

  readonly reload = async (): Promise<void> => {
    const request = ++this.#requests;
    const before = this.views.peek();
    const { items } = await this.#session.client.call(listViews, {}).catch((error: unknown) => {
      if (!(error instanceof MeshError)) throw error;
      // Without views, Home shows all devices.
      return { items: before ?? [] };
    });
    if (request === this.#requests && JSON.stringify(items) !== JSON.stringify(before))
      this.views.value = items;
  };

  /** Reloads now and regularly. @returns a function that stops it */
  follow(): () => void {
    let dueAt = 0;
    return this.#session.refreshes.subscribe((count) => {
      if (count < dueAt) return;
      dueAt = count + EVERY_REFRESHES;
      void this.reload();
    });
  }
}

const lists = new WeakMap<PeerSession, ViewList>();

export function useViews(): { readonly views: readonly View[] | null; readonly reload: () => Promise<void> } {
  const session = useSession();
  const mayList = mayListDevices(usePrincipal());
  const list = lists.get(session) ?? new ViewList(session);
  lists.set(session, list);
  const renamings = usePassiveDeviceStore().renamings.value;
  // An ordinary effect would wait for the next frame.
  useLayoutEffect(() => (mayList ? list.follow() : undefined), [list, mayList, renamings]);
  return { views: mayList ? list.views.value : [], reload: list.reload };
}
