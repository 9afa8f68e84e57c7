import { createSocket } from "node:dgram";
import { once } from "node:events";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ethernetAt } from "../testing/topic-network.ts";
import { createLink, senderMatcher } from "./link.ts";

describe("senderMatcher", () => {
  const ipv4 = ethernetAt("10.0.0.1");
  const ipv6 = {
    ...ipv4,
    family: "IPv6",
    addresses: ["fd00::1", "fe80::1"],
    networks: ["fd00::1/64"],
  } as const;
  const isOwn = (address: string) => ["10.0.0.1", "10.0.0.2", "fe80::1", "fe80::2"].includes(address);

  it.each([
    ["a neighbour", ipv4, "10.0.0.9"],
    ["a program on this machine", ipv4, "10.0.0.1"],
    ["a neighbour's link-local address", ipv6, "fe80::9%eth0"],
    ["a program on this machine, over IPv6", ipv6, "fe80::1%eth0"],
  ])("accepts %s", (_what, local, source) => {
    expect(senderMatcher(local, isOwn)(source)).toBe(true);
  });

  it.each([
    ["another network", ipv4, "10.0.1.9"],
    ["this machine's other interface on the same network", ipv4, "10.0.0.2"],
    ["that interface's link-local address", ipv6, "fe80::2%eth0"],
    ["a link-local address on another interface", ipv6, "fe80::9%wlan0"],
    ["the internet", ipv6, "2001:db8::9"],
  ])("refuses %s", (_what, local, source) => {
    expect(senderMatcher(local, isOwn)(source)).toBe(false);
  });
});

describe("a link's socket", () => {
  const packet = (flags: number, bytes = 12) => Buffer.alloc(bytes).fill(flags, 2, 3);
  const [query, response] = [packet(0), packet(0x80)];
  const sender = { address: "10.0.0.9", port: 5353 };

  /** The socket stays unbound. @returns what its listeners get of the packets */
  function unbound() {
    const clock = new VirtualClock();
    const socket = createLink(clock, ethernetAt("10.0.0.1"), () => false).createSocket();
    onTestFinished(() => void socket.close());
    const passed: Buffer[] = [];
    socket.on("message", (message) => passed.push(message));
    const receive = (message: Buffer, from = sender) => socket.emit("message", message, from);
    return { clock, passed, receive, socket };
  }

  it("drops packets that are shorter than a header or longer than 9,000 bytes", async () => {
    const socket = createLink(new VirtualClock(), ethernetAt("127.0.0.1"), () => false).createSocket();
    const other = createSocket("udp4");
    onTestFinished(() => {
      socket.close();
      other.close();
    });
    await once(socket.bind(0, "127.0.0.1"), "listening");
    const first = once(socket, "message");
    for (const bytes of [11, 9_001, 9_000])
      other.send(packet(0x80, bytes), socket.address().port, "127.0.0.1");
    expect((await first)[0]).toHaveLength(9_000);
  });

  it("drops a query from port 0, which cannot be answered", () => {
    const { passed, receive } = unbound();
    receive(query, { ...sender, port: 0 });
    expect(passed).toEqual([]);
  });

  it("drops a query from another network", () => {
    const { passed, receive } = unbound();
    receive(query, { ...sender, address: "10.0.1.9" });
    expect(passed).toEqual([]);
  });

  it("marks a truncated query as complete", () => {
    const { passed, receive } = unbound();
    receive(packet(0x02));
    expect(passed).toEqual([query]);
  });

  it("limits the queries of each sender on its own", async () => {
    const { clock, passed, receive } = unbound();
    for (let count = 0; count < 1_000; count++) receive(query);
    expect(passed).toHaveLength(100);
    receive(query, { ...sender, address: "10.0.0.8" });
    await clock.advance(1_000);
    receive(query);
    expect(passed).toHaveLength(102);
  });

  it("limits the queries of all senders together", () => {
    const { passed, receive } = unbound();
    for (let count = 0; count < 1_000; count++)
      receive(query, { ...sender, address: `10.0.0.${count % 250}` });
    expect(passed).toHaveLength(500);
  });

  it.each([4, 6, 8, 10])("drops a packet too short for the count at byte %i", (offset) => {
    const { passed, receive } = unbound();
    for (const bytes of [21, 22]) receive(packet(0x80, bytes).fill(2, offset + 1, offset + 2));
    expect(passed.map(({ length }) => length)).toEqual([22]);
  });

  it("passes only responses while its own packets wait to be sent", () => {
    const { passed, receive, socket } = unbound();
    vi.spyOn(socket, "getSendQueueCount").mockReturnValue(64);
    receive(query);
    receive(response);
    expect(passed).toEqual([response]);
  });
});
