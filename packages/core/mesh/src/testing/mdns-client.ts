// Another machine on the network, for tests in network namespaces. ADDRESS is its own IPv4 address, or `::%INTERFACE`. Usage:
//   mdns-client.ts resolve ADDRESS NAME   asks from a port of its own, as phones do, and prints the addresses as JSON
//   mdns-client.ts garble ADDRESS NAME    multicasts damaged copies of what peers announce, also under the service NAME
//   mdns-client.ts insist ADDRESS NAME    asks for the service NAME until it has three answers, and prints the ms that this took
//   mdns-client.ts watch ADDRESS          prints "listening", and then the name in each question, until it is ended
//   mdns-client.ts alias ADDRESS NAME     answers for an app's name until it is ended
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { setImmediate, setTimeout } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { randomInteger, seededRandom, silentLogger, systemClock, systemRandom } from "@pi-controller/runtime";
import { decode, encode, type Packet, TRUNCATED_RESPONSE } from "dns-packet";
import { aliasTopic } from "../discovery/alias-announcer.ts";
import { MDNS_PORT } from "../discovery/link.ts";
import { mdns } from "../discovery/mdns.ts";

const LISTEN_MS = 1_000;
const COPIES = 100;
const INSIST_INTERVAL_MS = 50;

const [command, own = "", name = ""] = process.argv.slice(2);
const isIpv6 = own.includes(":");
const group = isIpv6 ? "ff02::fb" : "224.0.0.251";

if (command === "resolve") await resolve();
else if (command === "garble") await garble();
else if (command === "insist") await insist();
else if (command === "watch") await watch();
else {
  const service = mdns({ clock: systemClock(), random: systemRandom(), logger: silentLogger });
  service.speak(aliasTopic(name, () => []));
  await service.start(new AbortController().signal);
  process.once("SIGTERM", () => void service.stop());
}

async function open(port: number) {
  const socket = createSocket({ type: isIpv6 ? "udp6" : "udp4", reuseAddr: true });
  await once(socket.bind(port), "listening");
  socket.addMembership(group, own);
  socket.setMulticastInterface(own);
  const received: Buffer[] = [];
  socket.on("message", (packet) => received.push(packet));
  const send = async (packet: Packet | Buffer) => {
    socket.send(Buffer.isBuffer(packet) ? packet : encode(packet), MDNS_PORT, group);
    await setImmediate();
  };
  return { received, send, socket };
}

async function resolve(): Promise<void> {
  const { received, send, socket } = await open(0);
  await send({ type: "query", id: 7, questions: [{ name, type: isIpv6 ? "AAAA" : "A" }] });
  await setTimeout(LISTEN_MS);
  socket.close();
  const answers = received.flatMap((packet) => decode(packet).answers ?? []);
  const addresses = answers.flatMap((answer) =>
    answer.type === "A" || answer.type === "AAAA" ? answer.data : [],
  );
  process.stdout.write(JSON.stringify(addresses));
}

async function insist(): Promise<void> {
  const startMs = performance.now();
  const { received, send, socket } = await open(MDNS_PORT);
  const isAnswer = (packet: Buffer) => decode(packet).answers?.[0]?.name === name;
  while (received.filter(isAnswer).length < 3) {
    await send({ type: "query", questions: [{ name, type: "PTR" }] });
    await setTimeout(INSIST_INTERVAL_MS);
  }
  socket.close();
  process.stdout.write(String(performance.now() - startMs));
}

async function watch(): Promise<void> {
  const { socket } = await open(MDNS_PORT);
  process.stdout.write("listening\n");
  socket.on("message", (packet) => {
    for (const question of decode(packet).questions ?? []) process.stdout.write(`${question.name}\n`);
  });
}

function idsIn(packet: Buffer): readonly string[] {
  return packet.toString("latin1").match(/id=\w+/g) ?? [];
}

async function garble(): Promise<void> {
  const random = seededRandom(1);
  const [multicast, legacy] = [await open(MDNS_PORT), await open(0)];
  const questions = [
    { name: "_pi-controller._tcp.local", type: "PTR" },
    { name: "_pic-host._tcp.local", type: "PTR" },
    { name, type: "PTR" },
  ] as const;
  for (const question of questions) await multicast.send({ type: "query", questions: [question] });
  while (multicast.received.length < 2 * questions.length) await once(multicast.socket, "message");
  for (const original of [...multicast.received]) {
    for (let count = 0; count < COPIES; count++) {
      const copy = Buffer.from(original);
      copy[randomInteger(random, copy.length)] = randomInteger(random, 256);
      // With another id, a copy is a valid claim to the shared name, to which a peer rightly yields.
      if (!isDeepStrictEqual(idsIn(copy), idsIn(original))) continue;
      await multicast.send(count % 4 === 0 ? copy.subarray(0, randomInteger(random, copy.length)) : copy);
    }
  }
  // A reply repeats the questions, and with these it cannot be encoded.
  const filler = Array.from(
    { length: 110 },
    (_, index) => ({ name: `${index}.${"x".repeat(63)}.local`, type: "A" }) as const,
  );
  await legacy.send({ type: "query", questions: [...questions, ...filler] });
  await legacy.send({ type: "query", flags: TRUNCATED_RESPONSE, questions: [...questions] });
  await multicast.send(Buffer.alloc(60_000, 0xc0));
  multicast.socket.close();
  legacy.socket.close();
}
