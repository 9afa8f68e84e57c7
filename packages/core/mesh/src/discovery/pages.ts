import type { Service, Unsubscribe } from "@pi-controller/runtime";
import { type NodeId, nodeNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { originsOn } from "./interfaces.ts";
import { valueOf, valuesOf } from "./mdns-records.ts";
import { type MdnsTopic, type TopicComponents, topicService } from "./mdns-topic.ts";

/** The service under which every peer, of any mesh, announces its web page and API to clients. */
export const PAGE_SERVICE = "_pi-controller._tcp.local";
/** A machine with several addresses on one network has several URLs. */
const MAX_URLS = 4;

/** A peer's public, unauthenticated announcement. */
export interface Page {
  readonly nodeName: string;
  /** Null if the peer belongs to no mesh yet. */
  readonly meshName: string | null;
  /** In order of preference. */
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
 * Parses the output of `pageTexts`.
 *
 * @param originsOf selects the URLs that are safe to contact
 * @returns undefined if it is invalid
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
  /** Returns the current page. Each network is sent only the URLs on that network. */
  readonly page: () => Page;
  /** Calls back when the page changes. */
  readonly observe?: (listener: () => void) => Unsubscribe;
  /** How many other peers probably answer the same query. Defaults to 0. */
  readonly otherPeers?: () => number;
}

/** Announces this peer's web page to clients on the local network. The page must already be served. */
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
