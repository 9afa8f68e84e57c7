import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";

/** Tries each way out, against the test's own server, and prints those that work. */
const ATTEMPTS = `
import { execFile } from "node:child_process";
import { createSocket } from "node:dgram";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { get } from "node:http";
import { connect, createServer } from "node:net";
import { promisify } from "node:util";
const [port, seal] = process.argv.slice(1);
if (seal) (await import(seal)).sealProcess();
const udp = createSocket("udp4");
const attempts = {
  fetch: () => fetch("http://127.0.0.1:" + port),
  http: () => once(get("http://127.0.0.1:" + port), "response"),
  tcp: () => once(connect(port, "127.0.0.1"), "connect"),
  udp: () => promisify(udp.send).call(udp, "hello", udp.address().port, "127.0.0.1"),
  dns: () => lookup("localhost"),
  program: () => promisify(execFile)("true"),
  listen: () => once(createServer().listen(0, "127.0.0.1"), "listening"),
};
await once(udp.bind(0, "127.0.0.1"), "listening");
for (const [name, attempt] of Object.entries(attempts)) await attempt().then(() => console.log(name), () => {});
process.exit(0);
`;

it("leaves a sealed process no way out, but lets it listen", async () => {
  const server = createServer((_, response) => response.end()).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const port = String((server.address() as AddressInfo).port);
  const working = async (...seal: string[]): Promise<string[]> => {
    const args = ["--input-type=module", "--eval", ATTEMPTS, port, ...seal];
    return (await promisify(execFile)(process.execPath, args)).stdout.trim().split("\n");
  };
  expect(await working()).toEqual(["fetch", "http", "tcp", "udp", "dns", "program", "listen"]);
  expect(await working(new URL("seal.ts", import.meta.url).href)).toEqual(["listen"]);
});
