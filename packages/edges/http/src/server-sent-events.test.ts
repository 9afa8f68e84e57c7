import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { createInterface } from "node:readline";
import { gpioChange } from "@pi-controller/pins/testing";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { MemoryEvents } from "./testing/memory-events.ts";
import { meshEvent } from "./testing/samples.ts";
import { asUser, startApi } from "./testing/start-api.ts";
import { http2Session, overTls } from "./testing/tls-clients.ts";

const EVENTS = "/api/v2/events/stream";
const PINS = "/api/v2/pins/changes";

/** Resolves once the hello has arrived. */
async function follow(url: string, headers: Record<string, string> = {}) {
  const response = await new Promise<IncomingMessage>((resolve) => {
    const request = get(url, { headers: { ...asUser("ada"), ...headers } }, resolve);
    onTestFinished(() => void request.destroy());
  });
  const messages: { kind: string; sequence?: number }[] = [];
  const ids: string[] = [];
  createInterface(response)
    .on("line", (line) => {
      if (line.startsWith("data: ")) messages.push(JSON.parse(line.slice("data: ".length)));
      if (line.startsWith("id: ")) ids.push(line.slice("id: ".length));
    })
    .on("error", () => undefined);
  await vi.waitUntil(() => messages.length > 0);
  /** An event stands as its sequence number. */
  const seen = () => messages.map(({ kind, sequence }) => (kind === "event" ? sequence : kind));
  return { response, messages, seen, lastId: () => ids.at(-1) ?? "" };
}

const eventAt = (number: number, timeMs: number) => ({
  ...meshEvent(number),
  timestamp: new Date(timeMs).toISOString(),
});

describe("server-sent events", () => {
  it("are neither compressed nor buffered by a proxy", async () => {
    const { url } = await startApi();
    const { headers } = (await follow(url + EVENTS, { "accept-encoding": "gzip" })).response;
    expect(headers).toMatchObject({
      "content-type": "text/event-stream; charset=utf-8",
      "x-accel-buffering": "no",
    });
    expect(headers["content-encoding"]).toBeUndefined();
  });

  it("refuse an invalid query with a status, and name the field", async () => {
    const { url, fetch } = await startApi();
    const response = await fetch(`${url}${EVENTS}?after=3`);
    expect([response.status, await response.json()]).toMatchObject([400, { fields: [{ field: "after" }] }]);
  });

  it("are refused to the page of another site", async () => {
    const { url, fetch } = await startApi();
    expect((await fetch(url + EVENTS, { headers: { "sec-fetch-site": "cross-site" } })).status).toBe(403);
  });

  it("send heartbeats", async () => {
    const clock = new VirtualClock();
    const { url } = await startApi({ clock });
    const { seen } = await follow(url + PINS);
    await clock.advance(15_000);
    await expect.poll(seen).toEqual(["hello", "heartbeat"]);
  });

  it("end with the reason when the login does", async () => {
    const { url, security, changeTrust } = await startApi();
    const { messages, response } = await follow(url + EVENTS);
    vi.spyOn(security.authenticator, "stillValid").mockReturnValue(false);
    changeTrust();
    await vi.waitUntil(() => response.complete);
    await expect.poll(() => messages.at(-1)).toMatchObject({ kind: "error", code: "UNAUTHENTICATED" });
  });

  it("share the limit of WebSockets, and free their place when the client leaves", async () => {
    const { url, fetch, gpio } = await startApi({ limits: { maxStreams: 1 } });
    const { response } = await follow(url + PINS);
    expect((await fetch(url + EVENTS)).status).toBe(429);
    const socket = new WebSocket(url.replace("http", "ws") + PINS, { headers: asUser("ada") });
    expect(
      await new Promise((resolve) => socket.on("close", (_code, reason) => resolve(reason.toString()))),
    ).toMatch("at most 1 streams");
    response.destroy();
    await vi.waitUntil(() => gpio.followers[0]?.closed);
    expect((await follow(url + EVENTS)).seen()).toEqual(["hello"]);
  });

  it("end after the headers of a HEAD", async () => {
    const { url, fetch, gpio } = await startApi();
    expect((await fetch(url + PINS, { method: "HEAD" })).status).toBe(200);
    await expect.poll(() => gpio.followers[0]?.closed).toBe(true);
  });

  it("slow their source down while the client does not read", async () => {
    const { url, gpio } = await startApi();
    const { response } = await follow(url + PINS);
    response.pause();
    const [follower] = gpio.followers;
    const ready = vi.fn();
    follower?.ready(ready);
    const changes = Array.from({ length: 256 }, (_, index) => gpioChange(index));
    const tell = () => follower?.tell({ kind: "changes", changes, coalesced: 0 });
    await vi.waitUntil(() => tell() === false, { interval: 1 });
    ready.mockClear();
    response.resume();
    await expect.poll(() => ready).toHaveBeenCalled();
  });

  it("do not hold up the peer's stop", async () => {
    const { api, url } = await startApi({ clock: new VirtualClock() });
    const { response } = await follow(url + EVENTS);
    await api.stop();
    await expect.poll(() => response.destroyed).toBe(true);
  });
});

describe("server-sent events over HTTP/2", () => {
  async function followPins() {
    const started = await startApi({ ...overTls, clock: new VirtualClock() });
    const stream = http2Session(started.url).request({ ":path": PINS, ...asUser("ada") });
    await once(stream, "data");
    return { ...started, stream: stream.on("error", () => undefined) };
  }

  it("end when the client cancels its request", async () => {
    const { gpio, stream } = await followPins();
    stream.destroy();
    await expect.poll(() => gpio.followers[0]?.closed).toBe(true);
  });

  it("do not hold up the peer's stop", async () => {
    const { api, stream } = await followPins();
    await api.stop();
    await expect.poll(() => stream.destroyed).toBe(true);
  });
});

describe("a client that resumes the events", () => {
  it("gets its id back with the hello, so that it can resume again", async () => {
    const { url } = await startApi();
    const id = (await follow(url + EVENTS)).lastId();
    await expect.poll((await follow(url + EVENTS, { "last-event-id": id })).lastId).toBe(id);
  });

  it("is told of a gap if it follows pins, whose changes are not in the log", async () => {
    const url = `${(await startApi()).url}${EVENTS}?type=gpio.state.changed`;
    const id = (await follow(url)).lastId();
    await expect.poll((await follow(url, { "last-event-id": id })).seen).toEqual(["hello", "gap"]);
  });

  it.each([
    ["the header", (url: string, id: string) => follow(`${url}?lastEventId=old`, { "last-event-id": id })],
    ["the query", (url: string, id: string) => follow(`${url}?lastEventId=${id}`)],
  ])("gets exactly those that it missed, by %s", async (_way, resume) => {
    const { url, events } = await startApi();
    const first = await follow(url + EVENTS);
    events.append(meshEvent(1));
    await expect.poll(first.seen).toEqual(["hello", 1]);
    events.append(meshEvent(2), meshEvent(3));
    const id = first.lastId();
    await expect.poll((await resume(url + EVENTS, id)).seen).toEqual(["hello", 2, 3]);
  });

  it("misses nothing if it was cut off before its first event", async () => {
    const { url, events } = await startApi();
    events.append(meshEvent(1));
    const id = (await follow(url + EVENTS)).lastId();
    events.append(meshEvent(2));
    await expect.poll((await follow(url + EVENTS, { "last-event-id": id })).seen).toEqual(["hello", 2]);
  });

  it("is told of a gap if events were deleted meanwhile", async () => {
    const { url, events } = await startApi();
    const id = (await follow(url + EVENTS)).lastId();
    events.append(meshEvent(1), meshEvent(2));
    events.keep(1);
    const { seen } = await follow(url + EVENTS, { "last-event-id": id });
    await expect.poll(seen).toEqual(["hello", "gap", 2]);
  });

  it("is told of a gap at another node, and gets the events since its time", async () => {
    const clock = new VirtualClock();
    const id = (await follow((await startApi({ clock })).url + EVENTS)).lastId();
    const { url, events } = await startApi({ clock, events: new MemoryEvents("log-2") });
    events.append(eventAt(1, clock.now() - 1), eventAt(2, clock.now() + 1));
    const { seen } = await follow(url + EVENTS, { "last-event-id": id });
    await expect.poll(seen).toEqual(["hello", "gap", 2]);
  });

  it("is told of a gap if its id is damaged", async () => {
    const { url, events } = await startApi();
    events.append(meshEvent(1));
    await expect.poll((await follow(url + EVENTS, { "last-event-id": "?" })).seen).toEqual(["hello", "gap"]);
  });
});
