import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it, onTestFinished } from "vitest";
import { reach, requestTo } from "./client.ts";
import { ABANDONED_MS, TransferListener } from "./listener.ts";
import type { Endpoint, TransferHandler } from "./transfers.ts";

const { signal } = new AbortController();
const answerWith =
  (status: number): TransferHandler =>
  async (_request, response) =>
    void response.writeHead(status).end();

function startListener(port = 0) {
  const clock = new VirtualClock();
  const listener = new TransferListener({ clock, logger: silentLogger }, { port, address: "127.0.0.1" });
  onTestFinished(() => listener.stop());
  return { clock, listener };
}

async function statusAt(endpoint: Endpoint): Promise<number | undefined> {
  const [response] = (await once(requestTo(endpoint, { method: "GET" }).end(), "response")) as [
    IncomingMessage,
  ];
  return response.resume().statusCode;
}

it("gives each token only its own transfer, until that is closed", async () => {
  const { listener } = startListener();
  const [first, second] = [await listener.open(answerWith(201)), await listener.open(answerWith(202))];
  const endpoints = [await reach(first.offer, signal), await reach(second.offer, signal)];
  expect(await Promise.all(endpoints.map(statusAt))).toEqual([201, 202]);
  await first.close();
  expect(await Promise.all(endpoints.map(statusAt))).toEqual([401, 202]);
});

it("refuses a server with another certificate", async () => {
  const { offer } = await startListener().listener.open(answerWith(200));
  const { certificate } = (await startListener().listener.open(answerWith(200))).offer;
  await expect(reach({ ...offer, certificate }, signal)).rejects.toThrow(
    `Cannot connect to TCP port ${offer.port}`,
  );
});

it("holds its port until the last transfer is abandoned", async () => {
  const { clock, listener } = startListener();
  const { ended, offer } = await listener.open(answerWith(200));
  const other = startListener(offer.port).listener;
  await expect(other.open(answerWith(200))).rejects.toThrow("Cannot listen on apps-transfer-port");
  await clock.advance(ABANDONED_MS);
  await ended;
  expect((await other.open(answerWith(200))).offer.port).toBe(offer.port);
});
