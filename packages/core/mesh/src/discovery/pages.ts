import type { Service, Unsubscribe } from "@pi-controller/runtime";
import { type NodeId, nodeNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { originsOn } from "./interfaces.ts";
import { valueOf, valuesOf } from "./mdns-records.ts";
import { type MdnsTopic, type TopicComponents, topicService } from "./mdns-topic.ts";

/** Where every peer tells people's programs of its page and API, whatever mesh it is of. */
export const PAGE_SERVICE = "_pi-controller._tcp.local";
/** A machine with several addresses on one network has a few. */
const MAX_URLS = 4;

/** What a peer tells everybody who asks. Nothing of it is proven. */
export interface Page {
  readonly nodeName: string;
  /** Null for a peer that belongs to none yet. */
  readonly meshName: string | null;
  /** The best first. */
  readonly urls: readonly string[];
}

const pageSchema = z.object({
  nodeName: nodeNameSchema,
  meshName: z.string().min(1).max(100).nullable(),
  urls: z.array(z.url()).min(1),
});

export function pageTexts({ meshName, nodeName, urls }: Page): string[] {
  return [
    `n=${nodeName}`,
    ...(meshName === null ? [] : [`m=${meshName}`]),
    ...urls.slice(0, MAX_URLS).map((url) => `u=${url}`),
  ];
}

/**
 * Reads that.
 *
 * @param originsOf takes those URLs that may be asked
 * @returns undefined for what makes no sense
 */
export function pageOf(
  texts: readonly string[],
  originsOf: (urls: readonly string[]) => readonly string[],
): Page | undefined {
  return pageSchema.safeParse({
    nodeName: valueOf("n", texts),
    meshName: valueOf("m", texts) ?? null,
    urls: originsOf(valuesOf("u", texts).slice(0, MAX_URLS)),
  }).data;
}

interface AnnouncerOptions {
  readonly self: NodeId;
  /** As it is now. Told on each network are the URLs that lead there. */
  readonly page: () => Page;
  /** Says when it has changed. */
  readonly observe?: (listener: () => void) => Unsubscribe;
  /** How many others probably answer the same question; 0 when left out. */
  readonly otherPeers?: () => number;
}

/** Makes the page of this peer known to people's programs on the local network. It has to serve already. */
export function pageAnnouncer(components: Pick<TopicComponents, "mdns">, options: AnnouncerOptions): Service {
  const topic: MdnsTopic = {
    announced(local) {
      const page = options.page();
      const urls = originsOn(local, page.urls);
      if (urls.length === 0) return undefined;
      return { service: PAGE_SERVICE, instance: options.self, texts: pageTexts({ ...page, urls }) };
    },
    knownCount: () => options.otherPeers?.() ?? 0,
  };
  const service = topicService("page-announcer", components, topic, (subscriptions) => {
    if (options.observe !== undefined) subscriptions.add(options.observe(service.refresh));
  });
  return service;
}
