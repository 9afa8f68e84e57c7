// A node starts to request client certificates while clients are connected, as when it hears of the mesh's first one.
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { Agent, get } from "node:https";
import { text } from "node:stream/consumers";
import { Emitter, seededRandom, silentLogger, systemClock } from "@pi-controller/runtime";
import { expect, it, onTestFinished } from "vitest";
import { settingsOf } from "../options.ts";
import { answerOf, authority, http2Session } from "../testing/tls-clients.ts";
import { connectionInfo } from "./connection-info.ts";
import { HttpServer } from "./http-server.ts";
import { createRequestFilter } from "./request-filter.ts";

const client = await authority.issue(["robot.local"]);

/** Starts a server that answers whether it has seen a client certificate. */
async function start() {
  const changes = new Emitter<void>(() => undefined);
  let context: { key: string; cert: string; ca?: string } = await authority.issue(["door.local"]);
  const settings = settingsOf({ host: "127.0.0.1", port: 0, version: "" });
  const clock = systemClock();
  const server = new HttpServer(
    {
      clock,
      random: seededRandom(1),
      logger: silentLogger,
      requestFilter: createRequestFilter({ clock }, settings),
      tls: { secureContext: () => context, observe: (listener) => changes.on(listener) },
      onRequest: (request, response) =>
        response.end(String(connectionInfo(request).clientCertificate !== undefined)),
      onUpgrade: () => {},
    },
    settings,
  );
  await server.start(new AbortController().signal);
  onTestFinished(() => server.stop());
  const requestCertificates = () => {
    context = { ...context, ca: authority.root };
    changes.emit();
  };
  return { url: `https://127.0.0.1:${server.addresses()[0]?.port}/`, requestCertificates };
}

it("gets the certificate of an HTTP/1.1 client that keeps its connection open", async () => {
  const { requestCertificates, url } = await start();
  const agent = new Agent({ keepAlive: true, key: client.key, cert: client.cert, rejectUnauthorized: false });
  onTestFinished(() => agent.destroy());
  const ask = async () => text(((await once(get(url, { agent }), "response")) as [IncomingMessage])[0]);
  expect(await ask()).toBe("false");
  requestCertificates();
  await expect.poll(ask).toBe("true");
});

it("tells an HTTP/2 client to connect again, and answers its request", async () => {
  const { requestCertificates, url } = await start();
  const session = http2Session(url, { key: client.key, cert: client.cert });
  const isClosedAfterRequest = async () => {
    expect((await answerOf(session.request().end())).text).toBe("false");
    return session.closed;
  };
  expect(await isClosedAfterRequest()).toBe(false);
  requestCertificates();
  await expect.poll(isClosedAfterRequest).toBe(true);
});
