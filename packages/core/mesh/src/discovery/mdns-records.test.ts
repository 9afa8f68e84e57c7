import { decode, encode, type Packet } from "dns-packet";
import { describe, expect, it } from "vitest";
import { announcementsIn, isQuestionFor, question, records } from "./mdns-records.ts";
import type { Announcement } from "./mdns-topic.ts";
import { libp2pTexts, peerOf, peerTexts, serviceOf } from "./peer-records.ts";

const SERVICE = serviceOf("0123456789");
const OTHER_SERVICE = serviceOf("9876543210");
const PEER = "12D3KooWRVwGW9e5JY42xFAUWrD5iUqCzmwMjtq5HrDYJEC2w2mz";
const ADDRESS = "/ip4/192.168.1.7/tcp/4101";

/** The packet as the receiver decodes it. */
function sent(packet: Packet): Packet {
  return decode(encode(packet));
}

function announcement(addresses: readonly string[], service = SERVICE): Announcement {
  return { service, instance: PEER, texts: peerTexts(PEER, addresses) };
}

describe("records", () => {
  it("round-trip a peer and its addresses", () => {
    const packet = sent({ type: "response", ...records(announcement([ADDRESS])) });
    const [received] = announcementsIn(SERVICE, packet);
    expect(received?.ttlSeconds).toBe(120);
    expect(received && peerOf(received)).toEqual({ peer: PEER, addresses: [ADDRESS] });
  });

  it("use a TTL of zero for a goodbye", () => {
    const packet = sent({ type: "response", ...records(announcement([ADDRESS]), 0) });
    expect(announcementsIn(SERVICE, packet)[0]?.ttlSeconds).toBe(0);
  });

  it("fit in one packet even with many addresses", () => {
    const addresses = Array.from(
      { length: 40 },
      (_, index) => `/ip6/2001:db8:1111:2222:3333:4444:5555:${index}/tcp/4101`,
    );
    const texts = [...peerTexts(PEER, addresses), ...libp2pTexts(PEER, addresses)];
    const packet = encode({ type: "response", ...records({ ...announcement(addresses), texts }) });
    expect(packet.byteLength).toBeLessThan(1_400);
  });

  it("omit a text that is too long for a TXT record", () => {
    const packet = sent({ type: "response", ...records(announcement([`/dns/${"x".repeat(300)}`, ADDRESS])) });
    expect(announcementsIn(SERVICE, packet)[0]?.texts).toEqual([`id=${PEER}`, `a=${ADDRESS}`]);
  });
});

describe("announcementsIn", () => {
  it.each<[string, Packet["answers"]]>([
    ["of another service", records(announcement([ADDRESS], OTHER_SERVICE)).answers],
    ["of another type", [{ name: `x.${SERVICE}`, type: "A", data: "192.168.1.7" }]],
  ])("skips a record %s", (_what, answers = []) => {
    expect(announcementsIn(SERVICE, sent({ type: "response", answers }))).toEqual([]);
  });
});

describe("peerOf", () => {
  const addresses = Array.from({ length: 17 }, (_, index) => `a=/ip4/10.0.0.${index}/tcp/1`);

  it("reads libp2p's records of one address each, without those of another peer", () => {
    const own = [ADDRESS, "/ip4/10.0.0.7/tcp/4101"].map((address) => `${address}/p2p/${PEER}`);
    const answers = [...own, `${ADDRESS}/p2p/another-peer`].map(
      (address) =>
        ({ name: `random.${SERVICE}`, type: "TXT", ttl: 120, data: `dnsaddr=${address}` }) as const,
    );
    const received = announcementsIn(SERVICE, sent({ type: "response", answers }));
    expect(received.map(peerOf)).toEqual([{ peer: PEER, addresses: own }]);
  });

  it.each<[string, string[]]>([
    ["without addresses", [`id=${PEER}`]],
    ["with an invalid address", [`id=${PEER}`, "a=192.168.1.7"]],
    ["with too many addresses", [`id=${PEER}`, ...addresses]],
    ["with an invalid peer id", ["id=a b", `a=${ADDRESS}`]],
    ["in libp2p's format without a peer id", [`dnsaddr=${ADDRESS}`]],
    ["without any texts", []],
  ])("rejects a record %s", (_what, texts) => {
    expect(peerOf({ instance: "peer", texts, ttlSeconds: 120 })).toBeUndefined();
  });
});

describe("isQuestionFor", () => {
  const asked = (...services: string[]) => sent({ type: "query", ...question(services) });

  it("matches a query for the service among others, ignoring case", () => {
    expect(isQuestionFor(SERVICE, asked(SERVICE))).toBe(true);
    expect(isQuestionFor(SERVICE, asked(OTHER_SERVICE, SERVICE.toUpperCase()))).toBe(true);
    expect(isQuestionFor(SERVICE, asked("_http._tcp.local"))).toBe(false);
  });
});
