import { lastingInterfaces, sleep } from "@pi-controller/runtime";
import { Browser } from "./browser.ts";
import { type LocalInterface, usableInterfaces } from "./interfaces.ts";
import { createLink } from "./link.ts";
import type { MdnsComponents } from "./mdns.ts";
import type { MdnsTopic } from "./mdns-topic.ts";
import { explainMulticastError } from "./multicast-errors.ts";
import { PAGE_TYPE, type Page, pageOf } from "./pages.ts";

interface Options {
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
const MAX_URLS_OF_PAGE = 32;

/** Browses the local networks for peers' web pages. The results are unauthenticated. */
export async function browsePages(
  { clock, interfaces = lastingInterfaces, random }: Omit<MdnsComponents, "logger">,
  { forMs }: Options,
): Promise<FoundPages> {
  const pages = new Map<string, Page>();
  const problems = new Set<string>();
  const topic: MdnsTopic = {
    browsed: { type: PAGE_TYPE },
    heard({ texts, ttlSeconds }, local) {
      const page = pageOf(texts, local);
      if (page === undefined || pages.size >= MAX_PAGES) return;
      const key = JSON.stringify([page.nodeName, page.meshName]);
      // Users are shown the first URL, and more of their machines can reach an IPv4 address.
      const urls = [...new Set([...(pages.get(key)?.urls ?? []), ...page.urls])]
        .sort((one, other) => Number(one.includes("[")) - Number(other.includes("[")))
        .slice(0, MAX_URLS_OF_PAGE);
      if (ttlSeconds === 0) pages.delete(key);
      else pages.set(key, { ...page, urls });
    },
  };

  async function browse(local: LocalInterface): Promise<void> {
    const noteResult = (error: unknown) => {
      if (error !== undefined) problems.add(`${local.name}: ${explainMulticastError(error)}`);
    };
    const link = createLink(clock, local, () => false);
    const browser = await Browser.open({ clock, random, onSent: noteResult }, link).catch(noteResult);
    browser?.add(topic);
    await sleep(clock, forMs);
    await browser?.close();
  }

  await Promise.all(usableInterfaces(interfaces()).map(browse));
  return { pages: [...pages.values()], problems: [...problems] };
}
