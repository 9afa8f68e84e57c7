import { isIPv6 } from "node:net";
import type { Answer, Packet } from "dns-packet";
import type { Announcement, ReceivedAnnouncement } from "./mdns-topic.ts";

/** Time to live of records about a host, in s (RFC 6762 section 10). */
export const TTL_SECONDS = 120;
/** Maximum TTL in unicast replies, whose recipients will not see updates. */
const DIRECT_TTL_SECONDS = 10;
/** A TXT string has a one-byte length prefix. */
const MAX_TEXT_BYTES = 255;

/** Builds a PTR query for the instances of these services. */
export function question(services: readonly string[]): { questions: { name: string; type: "PTR" }[] } {
  return { questions: services.map((name) => ({ name, type: "PTR" })) };
}

/** Whether a packet queries the address of the announced host. */
export function isQuestionForHost({ host }: Announcement, packet: Packet): boolean {
  return (packet.questions ?? []).some(
    ({ name, type }) => name.toLowerCase() === host?.name && ["A", "AAAA", "ANY"].includes(type),
  );
}

export function isQuestionFor(service: string, packet: Packet): boolean {
  return (packet.questions ?? []).some(({ name, type }) => type === "PTR" && name.toLowerCase() === service);
}

/** The records of an announcement. With `ttlSeconds` 0, they are a goodbye. */
export function records(
  { service, instance, texts, host }: Announcement,
  ttlSeconds = TTL_SECONDS,
): { answers: Answer[] } {
  const name = `${instance}.${service}`;
  const data = texts.filter((text) => Buffer.byteLength(text) <= MAX_TEXT_BYTES);
  return {
    answers: [
      { name: service, type: "PTR", ttl: ttlSeconds, data: name },
      { name, type: "TXT", ttl: ttlSeconds, data },
      ...(host === undefined ? [] : hostRecords(host, ttlSeconds)),
    ],
  };
}

/**
 * A host's address records. They set the cache-flush bit (RFC 6762 section 10.2), except in a goodbye,
 * because another peer may have claimed the name by then. The final NSEC record keeps resolvers from waiting
 * for a missing address family (section 6.1).
 */
function hostRecords({ name, addresses }: NonNullable<Announcement["host"]>, ttlSeconds: number): Answer[] {
  const common = { name, ttl: ttlSeconds, flush: ttlSeconds > 0 };
  const answers = addresses.map((data) => ({ ...common, type: isIPv6(data) ? "AAAA" : "A", data }) as const);
  const rrtypes = [...new Set(answers.map(({ type }) => type))].sort();
  return [...answers, { ...common, type: "NSEC", data: { nextDomain: name, rrtypes } }];
}

/**
 * Builds a legacy unicast response (RFC 6762 section 6.7) to a host query from a port other than mDNS's, as
 * phones send. Such clients receive no multicast and expect a conventional DNS response.
 *
 * @returns undefined if the packet does not query the host
 */
export function directAnswer(announcement: Announcement, question: Packet): Packet | undefined {
  const { host } = announcement;
  if (host === undefined || !isQuestionForHost(announcement, question)) return undefined;
  const { id = 0, questions = [] } = question;
  const answers = hostRecords(host, DIRECT_TTL_SECONDS)
    .filter((answer) => questions.some(({ type }) => [answer.type, "ANY"].includes(type)))
    .map((answer) => ({ ...answer, flush: false }));
  return { id, questions, answers };
}

/**
 * Extracts the TXT records of a service's instances from a packet, and ignores the rest. Those of one instance are
 * joined, because libp2p sends one for each address.
 */
export function announcementsIn(service: string, packet: Packet): ReceivedAnnouncement[] {
  const announcements = new Map<string, ReceivedAnnouncement>();
  for (const record of [...(packet.answers ?? []), ...(packet.additionals ?? [])]) {
    if (record.type !== "TXT" || !record.name.toLowerCase().endsWith(`.${service}`)) continue;
    const instance = record.name.slice(0, -`.${service}`.length);
    const earlier = announcements.get(instance)?.texts ?? [];
    const texts = [...earlier, ...[record.data].flat().map((text) => text.toString())];
    announcements.set(instance, { instance, texts, ttlSeconds: record.ttl ?? 0 });
  }
  return [...announcements.values()];
}

/** The value of the first `<key>=<value>` string. Later ones are ignored (RFC 6763 section 6.4). */
export function valueOf(key: string, texts: readonly string[]): string | undefined {
  return valuesOf(key, texts)[0];
}

/** The values of all strings `<key>=<value>`. */
export function valuesOf(key: string, texts: readonly string[]): string[] {
  return texts.filter((text) => text.startsWith(`${key}=`)).map((text) => text.slice(key.length + 1));
}
