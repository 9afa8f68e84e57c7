import { createSocket } from "node:dgram";
import type { NetworkInterfaceInfo } from "node:os";
import { type Logger, type Service, seededRandom, systemClock } from "@pi-controller/runtime";
import type { ReadInterfaces } from "../discovery/interfaces.ts";
import { type Mdns, mdns } from "../discovery/mdns.ts";

export const LOOPBACK: NetworkInterfaceInfo = {
  address: "127.0.0.1",
  netmask: "255.0.0.0",
  family: "IPv4",
  mac: "00:00:00:00:00:00",
  internal: true,
  cidr: "127.0.0.1/8",
};

const started: Service[] = [];

/** Starts a service that is stopped after the test. */
export async function start<S extends Service>(service: S): Promise<S> {
  started.push(service);
  await service.start(new AbortController().signal);
  return service;
}

/** Call after each test. */
export async function stopAllStarted(): Promise<void> {
  for (const service of started.splice(0).toReversed()) await service.stop();
}

/** A free UDP port, because other programs on this machine may use the standard mDNS port. */
export async function freePort(): Promise<number> {
  const socket = createSocket("udp4");
  await new Promise<void>((resolve) => socket.bind(0, "127.0.0.1", resolve));
  const { port } = socket.address();
  await new Promise<void>((resolve) => socket.close(resolve));
  return port;
}

export function listeningLogger(lines: string[]): Logger {
  const keep = (fields: object, message: string) => void lines.push(`${message} ${JSON.stringify(fields)}`);
  return { debug: keep, info: keep, warn: keep, error: keep };
}

export interface MachineOptions {
  readonly interfaces?: ReadInterfaces;
  readonly lines?: string[];
}

/** The components that all discovery services on one machine share, with the sockets open. */
export async function startMachine(port: number, { interfaces, lines = [] }: MachineOptions = {}) {
  const common = { clock: systemClock(), random: seededRandom(1), logger: listeningLogger(lines) };
  const spoken: Mdns = await start(
    mdns({ ...common, interfaces: interfaces ?? (() => ({ lo: [LOOPBACK] })) }, { port }),
  );
  return { ...common, mdns: spoken };
}

export async function until(condition: () => boolean): Promise<void> {
  for (let attempt = 0; !condition(); attempt++) {
    if (attempt > 400) throw new Error("Timed out waiting for a condition");
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

/** Sends raw datagrams to a port of this machine. */
export async function send(port: number, packets: readonly Uint8Array[]): Promise<void> {
  const socket = createSocket("udp4");
  for (const packet of packets) {
    await new Promise<void>((resolve) => socket.send(packet, port, "127.0.0.1", () => resolve()));
  }
  await new Promise<void>((resolve) => socket.close(resolve));
}

/** Multicasts datagrams on loopback, like another mDNS program on this machine. */
export async function multicast(port: number, packets: readonly Uint8Array[]): Promise<void> {
  const socket = createSocket("udp4");
  await new Promise<void>((resolve) => socket.bind(0, resolve));
  socket.setMulticastInterface("127.0.0.1");
  for (const packet of packets) {
    await new Promise<void>((resolve) => socket.send(packet, port, "224.0.0.251", () => resolve()));
    // Let a listener in this process read it before the next one is sent, or its buffer soon overflows.
    await new Promise((resolve) => setImmediate(resolve));
  }
  await new Promise<void>((resolve) => socket.close(resolve));
}

/** Receives all multicast packets on loopback. @returns a function that stops listening */
export async function eavesdrop(
  port: number,
  onPacket: (packet: Buffer) => void,
): Promise<() => Promise<void>> {
  const socket = createSocket({ type: "udp4", reuseAddr: true });
  await new Promise<void>((resolve) => socket.bind(port, resolve));
  socket.addMembership("224.0.0.251", "127.0.0.1");
  socket.on("message", onPacket);
  return () => new Promise<void>((resolve) => socket.close(() => resolve()));
}
