import { silentLogger, sleep } from "@pi-controller/runtime";
import { type LocalInterface, originsOn } from "./interfaces.ts";
import { type MdnsComponents, type MdnsOptions, mdns } from "./mdns.ts";
import type { MdnsTopic, ReceivedAnnouncement } from "./mdns-topic.ts";
import { PAGE_SERVICE, type Page, pageOf } from "./pages.ts";

interface Options extends MdnsOptions {
  /** How long to listen. */
  readonly forMs: number;
}

export interface FoundPages {
  readonly pages: readonly Page[];
  /** Why the query failed on some interfaces. */
  readonly problems: readonly string[];
}

/** Bounded, because announcements can be forged. */
const MAX_PAGES = 1_000;

/** Browses the local networks for peers' web pages. The results are unauthenticated. */
export async function browsePages(
  components: Omit<MdnsComponents, "logger">,
  { forMs, ...options }: Options,
): Promise<FoundPages> {
  const pages = new Map<string, Page>();
  const topic: MdnsTopic = {
    browsed: () => [PAGE_SERVICE],
    asksSecond: () => true,
    heard({ texts, ttlSeconds }: ReceivedAnnouncement, local: LocalInterface) {
      const page = pageOf(texts, (urls) => originsOn(local, urls));
      if (page === undefined || pages.size >= MAX_PAGES) return;
      const key = JSON.stringify([page.nodeName, page.meshName]);
      if (ttlSeconds === 0) pages.delete(key);
      else pages.set(key, { ...page, urls: [...new Set([...(pages.get(key)?.urls ?? []), ...page.urls])] });
    },
  };
  const spoken = mdns({ ...components, logger: silentLogger }, options);
  const talk = spoken.speak(topic);
  await spoken.start(new AbortController().signal);
  try {
    await sleep(components.clock, forMs);
    const failed = spoken.status().filter(({ status }) => status === "failed");
    return {
      pages: [...pages.values()],
      problems: [...new Set(failed.map((entry) => `${entry.interface}: ${entry.reason}`))],
    };
  } finally {
    await talk.end();
    await spoken.stop();
  }
}
