import { format, isDeepStrictEqual } from "node:util";
import { type CiaoService, getResponder, type Responder, setLogger } from "@homebridge/ciao";
import { backoffMs, type Clock, type Logger, SingleTimer } from "@pi-controller/runtime";
import type { Link } from "./link.ts";
import type { Announcement, MdnsTopic } from "./mdns-topic.ts";
import { sendableTexts } from "./texts.ts";

/** The first wait lets the holder of a name hear the renamed announcement, and yield. */
const RECLAIM_BACKOFF = { initialMs: 2_000, maximumMs: 30_000 } as const;
/** A conflict or two are normal while a name moves between nodes. */
const CONFLICTS_BEFORE_WARNING = 3;

interface Components {
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Publication {
  announcement: Announcement;
  service: CiaoService | undefined;
  /** Attempts in a row at which another machine held the host name. */
  conflicts: number;
  readonly reclaiming: SingleTimer;
}

/** Announces topics on one link, with ciao. Each link has its own responder, because records differ between networks. */
export class Announcer {
  readonly #components: Components;
  readonly #link: Link;
  readonly #responder: Responder;
  readonly #publications = new Map<MdnsTopic, Publication>();

  /** Opens a socket. */
  static open(components: Components, link: Link): Announcer {
    // Anybody on the network can provoke ciao's messages.
    const log = (...args: unknown[]) => components.logger.debug({}, format(...args));
    setLogger({ log, warn: log, error: log });
    const { family, infos, name } = link.local;
    const responder = getResponder({
      networkInterfaces: { [name]: [...infos] },
      advertiseIpv4: family === "IPv4",
      advertiseIpv6: family === "IPv6",
      createSocket: link.createSocket,
    });
    return new Announcer(components, link, responder);
  }

  private constructor(components: Components, link: Link, responder: Responder) {
    this.#components = components;
    this.#link = link;
    this.#responder = responder;
  }

  /** Publishes, changes or withdraws the topic's announcement. */
  refresh(topic: MdnsTopic): void {
    const announcement = this.#announcementOf(topic);
    const known = this.#publications.get(topic);
    if (isDeepStrictEqual(announcement, known?.announcement)) return;
    if (known !== undefined && announcement !== undefined) {
      if (isDeepStrictEqual({ ...known.announcement, texts: announcement.texts }, announcement)) {
        known.announcement = announcement;
        known.service?.updateTxt(sendableTexts(announcement.texts));
        return;
      }
    }
    void this.remove(topic);
    if (announcement === undefined) return;
    const reclaiming = new SingleTimer(this.#components.clock, () => {
      void this.#withdraw(publication);
      this.#publish(publication);
    });
    const publication: Publication = { announcement, service: undefined, conflicts: 0, reclaiming };
    this.#publications.set(topic, publication);
    this.#publish(publication);
  }

  /** Resolves when the goodbye is sent. Never rejects. */
  async remove(topic: MdnsTopic): Promise<void> {
    const publication = this.#publications.get(topic);
    this.#publications.delete(topic);
    if (publication !== undefined) await this.#withdraw(publication);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#publications.keys()].map((topic) => this.remove(topic)));
    await this.#responder.shutdown().catch(this.#logFailure);
  }

  #announcementOf(topic: MdnsTopic): Announcement | undefined {
    const { local } = this.#link;
    const announcement = topic.announced?.(local);
    // ciao answers only with this link's IPv4 address. If the host name lacks that address, ciao would reply that it has none.
    const isElsewhere =
      local.family === "IPv4" && announcement?.host?.addresses.includes(local.address) === false;
    return isElsewhere ? undefined : announcement;
  }

  #publish(publication: Publication): void {
    const { host, instance, port, texts, type } = publication.announcement;
    const hostOptions =
      host === undefined ? {} : { hostname: host.name, restrictedAddresses: [...host.addresses] };
    let service: CiaoService;
    try {
      service = this.#responder.createService({
        name: instance,
        type,
        port,
        txt: sendableTexts(texts),
        ...hostOptions,
      });
    } catch (error) {
      // For example, the address has just gone. The link is then reopened.
      this.#components.logger.warn({ error, type }, "Could not announce a service by mDNS");
      return;
    }
    publication.service = service;
    // After a conflict, ciao takes a name such as `wiki-(2).local` for good. That matters only where users know the name.
    let isRenamed = false;
    service.on("hostname-change", () => {
      isRenamed = true;
      if (host !== undefined) this.#reclaimLater(publication, host.name);
    });
    service.advertise().then(() => {
      if (!isRenamed && publication.service === service) publication.conflicts = 0;
    }, this.#logFailure);
  }

  #reclaimLater(publication: Publication, hostName: string): void {
    publication.conflicts++;
    publication.reclaiming.ensure(backoffMs(publication.conflicts, RECLAIM_BACKOFF));
    if (publication.conflicts !== CONFLICTS_BEFORE_WARNING) return;
    this.#components.logger.warn(
      { interface: this.#link.local.name, hostName },
      "Another machine answers for a host name, so this node does not",
    );
  }

  async #withdraw(publication: Publication): Promise<void> {
    const { reclaiming, service } = publication;
    reclaiming.cancel();
    publication.service = undefined;
    await service?.destroy().catch(this.#logFailure);
  }

  readonly #logFailure = (error: unknown): void =>
    this.#components.logger.debug({ error }, "An mDNS announcement or goodbye was not sent");
}
