import type { Service } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type MdnsTopic, QUERY_INTERVAL_MS, type TopicComponents, topicService } from "./mdns-topic.ts";
import { PAGE_TYPE, type Page, pageOf } from "./pages.ts";

interface Options {
  /** All other peers are ignored, so forged announcements cannot fill the memory. */
  readonly isWatched: (peer: NodeId) => boolean;
}

export interface PageWatch extends Service {
  /** The pages of the watched peers that are running now. They are unauthenticated. */
  pages(): ReadonlyMap<NodeId, Page>;
}

/** A peer that has sent no goodbye is gone after this many unanswered queries. */
const MISSED_QUERIES = 4;

/** Watches the local networks for certain peers. It needs no secret of their mesh, because every peer announces its page. */
export function pageWatch(
  { clock, mdns }: Pick<TopicComponents, "clock" | "mdns">,
  { isWatched }: Options,
): PageWatch {
  const heard = new Map<NodeId, { readonly page: Page; readonly expiresMs: number }>();
  const topic: MdnsTopic = {
    browsed: { type: PAGE_TYPE },
    heard({ texts, ttlSeconds }, local) {
      const peer = texts["id"] ?? "";
      const page = isWatched(peer) ? pageOf(texts, local) : undefined;
      if (page === undefined) return;
      const lifetimeMs = ttlSeconds === 0 ? 0 : MISSED_QUERIES * QUERY_INTERVAL_MS;
      heard.set(peer, { page, expiresMs: clock.monotonic() + lifetimeMs });
    },
  };
  return {
    ...topicService("page-watch", { mdns }, topic),
    pages() {
      const running = [...heard].filter(([, { expiresMs }]) => expiresMs > clock.monotonic());
      return new Map(running.map(([peer, { page }]) => [peer, page]));
    },
  };
}
