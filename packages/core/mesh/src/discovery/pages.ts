import type { Service, Unsubscribe } from "@pi-controller/runtime";
import { type NodeId, nodeNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { Network } from "../network.ts";
import { type LocalInterface, originsOn, portOfUrl } from "./interfaces.ts";
import { type MdnsTopic, type TopicComponents, topicService } from "./mdns-topic.ts";
import { listOf, listText, type Texts } from "./texts.ts";

/** The service type under which every peer, of any mesh, announces its web page and API to clients. */
export const PAGE_TYPE = "pi-controller";
/** A machine with several addresses on one network has several URLs. */
const MAX_URLS = 4;
/** Each member asks only for its own page, and all others hear the answer. Another machine's start is noticed at once. */
const DUPLICATE_QUERY_INTERVAL_MS = 2 * 60_000;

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

export function pageTexts({ meshName, nodeName, urls }: Page): Texts {
  return { n: nodeName, m: meshName ?? undefined, u: listText(urls.slice(0, MAX_URLS)) };
}

/**
 * Parses the output of `pageTexts`, and keeps only the URLs on the network where it was heard.
 *
 * @returns undefined if it is invalid
 */
export function pageOf(texts: Texts, local: LocalInterface): Page | undefined {
  return pageSchema.safeParse({
    nodeName: texts["n"],
    meshName: texts["m"] ?? null,
    urls: originsOn(local, listOf(texts["u"]).slice(0, MAX_URLS)),
  }).data;
}

interface AnnouncerOptions {
  readonly self: NodeId;
  /** Returns the current page. Each network is sent only the URLs on that network. */
  readonly page: () => Page;
  /** Calls back when the page changes, other than by the network's addresses. */
  readonly observe?: (listener: () => void) => Unsubscribe;
  /** Detects another machine with this peer's identity. */
  readonly duplicates?: {
    /** Identifies this run of the process. */
    readonly run: string;
    /** Called with the API URLs of a machine that announces this peer's identity with another run id. They are unverified. */
    readonly onFound: (urls: readonly string[]) => void;
  };
}

/** Announces this peer's web page to clients on the local network. The page must already be served. */
export function pageAnnouncer(
  components: Pick<TopicComponents, "mdns"> & { readonly network: Pick<Network, "observe"> },
  options: AnnouncerOptions,
): Service {
  const { duplicates, self } = options;
  const topic: MdnsTopic = {
    announced(local) {
      const page = options.page();
      const urls = originsOn(local, page.urls);
      if (urls[0] === undefined) return undefined;
      const texts = { id: self, r: duplicates?.run, ...pageTexts({ ...page, urls }) };
      return { type: PAGE_TYPE, instance: self, port: portOfUrl(urls[0]), texts };
    },
    ...(duplicates && {
      browsed: { type: PAGE_TYPE, instance: self, intervalMs: DUPLICATE_QUERY_INTERVAL_MS },
      heard({ texts, ttlSeconds }, local) {
        const isOtherRun = texts["id"] === self && texts["r"] !== undefined && texts["r"] !== duplicates.run;
        const page = isOtherRun && ttlSeconds > 0 ? pageOf(texts, local) : undefined;
        if (page !== undefined) duplicates.onFound(page.urls);
      },
    }),
  };
  const service = topicService("page-announcer", components, topic, (subscriptions) => {
    subscriptions.add(
      components.network.observe(({ kind }) => {
        if (kind === "addresses-changed") service.refresh();
      }),
    );
    if (options.observe !== undefined) subscriptions.add(options.observe(service.refresh));
  });
  return service;
}
