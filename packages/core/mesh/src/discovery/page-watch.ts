import type { Service } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { originsOn } from "./interfaces.ts";
import { steadyIntervalMs } from "./mdns-schedule.ts";
import { type MdnsTopic, type TopicComponents, topicService } from "./mdns-topic.ts";
import { PAGE_SERVICE, type Page, pageOf } from "./pages.ts";

interface Options {
  /** All other peers are ignored, so forged announcements cannot fill the memory. */
  readonly isWatched: (peer: NodeId) => boolean;
  /** How many peers probably answer each query. */
  readonly peerCount: () => number;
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
  { isWatched, peerCount }: Options,
): PageWatch {
  const heard = new Map<NodeId, { readonly page: Page; readonly expiresMs: number }>();
  const topic: MdnsTopic = {
    browsed: () => [PAGE_SERVICE],
    knownCount: peerCount,
    heard({ instance: peer, texts, ttlSeconds }, local) {
      const page = isWatched(peer) ? pageOf(texts, (urls) => originsOn(local, urls)) : undefined;
      if (page === undefined) return;
      const lifetimeMs = ttlSeconds === 0 ? 0 : MISSED_QUERIES * steadyIntervalMs(peerCount());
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
