import { once } from "node:events";
import { chmod } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { Gateway } from "@pi-controller/access";
import {
  clientGone,
  correlationIdOf,
  hasGivenUp,
  loggedProblem,
  methodNotAllowed,
  parseJson,
  parseTarget,
  readBytes,
  SpareSlots,
} from "@pi-controller/http/messages";
import type { HeldDevice } from "@pi-controller/kubernetes";
import {
  busResultSchema,
  type GpioValue,
  getReservation,
  gpioValueSchema,
  i2cTransactionSchema,
  pinValueOf,
  spiTransactionSchema,
  transferI2c,
  transferSpi,
  watchPins,
  writePin,
} from "@pi-controller/pins/contract";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import { type Clock, type Logger, Pacer, type Random, RateLimiter } from "@pi-controller/runtime";
import { fieldError, MeshError, parseInput, rateRefusal } from "@pi-controller/schema";

/** Has the gateway authorize and audit a pod's request, as the procedure that does the same for users. */
type Guard = <Result>(definition: ProcedureDefinition, work: () => Promise<Result>) => Promise<Result>;

interface RequestChecks {
  /** Applies the rate limit to a write. One that switches the output off only waits its turn. */
  readonly admit: (value: GpioValue) => Promise<void>;
  readonly beginChange: () => void;
  readonly guard: Guard;
}

interface DeviceSocketComponents {
  readonly gateway: Pick<Gateway, "run">;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Limits on the resources that a pod can use through one device. */
export const deviceLimits = {
  maxConnections: 64,
  maxSpareConnections: 16,
  maxStreams: 16,
  requestsPerSecond: 200,
  requestBurst: 400,
  maxBodyBytes: 64 * 1024,
  requestTimeoutMs: 10_000,
} as const;

/**
 * Opens a Unix socket that serves one device over HTTP, to anyone who can reach it.
 *
 * @returns a function that closes the socket and all its connections
 * @throws system errors
 */
export async function openDeviceSocket(
  { clock, gateway, logger, random }: DeviceSocketComponents,
  path: string,
  device: HeldDevice,
): Promise<() => Promise<void>> {
  const { maxConnections, maxStreams, requestBurst, requestsPerSecond, requestTimeoutMs } = deviceLimits;
  const rate = new RateLimiter({ perSecond: requestsPerSecond, burst: requestBurst, maxSenders: 1 });
  const offPacer = new Pacer(clock, { perSecond: requestsPerSecond });
  const closing = new AbortController();
  let streams = 0;

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const correlationId = correlationIdOf(request.headers["x-correlation-id"], random);
    const guard = guardOf(gateway, device, correlationId);
    const startedMs = clock.monotonic();
    const beginChange = () => {
      if (hasGivenUp(response, clock.monotonic() - startedMs)) throw clientGone();
    };
    response.on("error", () => undefined);
    try {
      const message = `More than ${requestsPerSecond} requests a second for ${device.name}`;
      const overLimit = rateRefusal(rate.take("", clock.monotonic()), message);
      const { method = "GET" } = request;
      const { path } = parseTarget(request.url ?? "");
      if (overLimit !== undefined && method !== "PUT") throw overLimit;
      const admit = async (value: GpioValue) => {
        if (overLimit === undefined) return;
        if (!device.turnsOff(value)) throw overLimit;
        await offPacer.turn("");
      };
      if (path === "/changes") {
        if (method !== "GET") throw methodNotAllowed(method, path, ["GET"]);
        if (streams >= maxStreams)
          throw new MeshError(
            "RESOURCE_EXHAUSTED",
            `At most ${maxStreams} streams can follow ${device.name}`,
          );
        streams++;
        await guard(watchPins, () => stream(device, closing.signal, response)).finally(() => streams--);
        return;
      }
      const result = await answerDevice(device, { admit, beginChange, guard }, request, path);
      const isText = typeof result === "string";
      response
        .writeHead(200, { "content-type": isText ? "text/plain; charset=utf-8" : "application/json" })
        .end(isText ? result : `${JSON.stringify(result)}\n`);
    } catch (error) {
      const fields = { error, correlationId };
      const { headers, problem } = loggedProblem(logger, fields, "A request from a container failed");
      const text = `${JSON.stringify(problem)}\n`;
      // A stream that has already begun gets the problem as its last line.
      if (response.headersSent) response.end(text);
      else response.writeHead(problem.status, headers).end(text);
    }
  }

  const bounds = { requestTimeout: requestTimeoutMs, maxHeaderSize: 8_192 };
  const server = createServer(bounds, (request, response) => void answer(request, response));
  const spares = new SpareSlots(clock, deviceLimits.maxSpareConnections);
  let connections = 0;
  server.on("connection", (socket) => {
    if (connections >= maxConnections) return void spares.take(socket);
    connections++;
    socket.once("close", () => connections--);
  });
  await new Promise<void>((resolve, reject) => server.once("error", reject).listen(path, resolve));
  // Containers may run as any user.
  await chmod(path, 0o666);
  return async () => {
    closing.abort(new MeshError("UNAVAILABLE", "The peer or the pod is shutting down"));
    const closed = new Promise((resolve) => server.close(resolve));
    server.closeAllConnections();
    await closed;
  };
}

function guardOf(gateway: Pick<Gateway, "run">, device: HeldDevice, correlationId: string): Guard {
  const origin = { address: `socket of ${device.name}`, correlationId };
  return (definition, work) => {
    const caller = { edge: "pod-socket", via: "socket", requester: device.requester(), origin };
    return gateway.run(caller, { definition, target: device.name }, work);
  };
}

/** Streams changes as one JSON object per line. A slow reader gets only the last of the changes that it missed. */
async function stream(device: HeldDevice, closing: AbortSignal, response: ServerResponse): Promise<void> {
  const gone = new AbortController();
  response.on("close", () => gone.abort(clientGone()));
  const signal = AbortSignal.any([closing, gone.signal]);
  // Before the headers are sent, so that a pod that has lost the device gets an error status.
  await device.show();
  response.writeHead(200, { "content-type": "application/x-ndjson" }).flushHeaders();
  for await (const change of device.changes(signal)) {
    if (response.write(`${JSON.stringify(change)}\n`)) continue;
    await once(response, "drain", { signal }).catch(() => undefined);
  }
}

const VALUE = 'must be high or low, for PWM 25%, 50Hz or 25%,50Hz, or JSON such as {"level":"high"}';
const PATHS = "/, /value, /changes, /i2c and /spi";

/**
 * Answers every request except the stream of changes. Bodies are those of the REST API without the token, because whoever has
 * the socket is the holder.
 *
 * @param path without its query
 * @returns text, or a value to send as JSON
 * @throws MeshError, HttpRejection
 */
async function answerDevice(
  device: HeldDevice,
  { admit, beginChange, guard }: RequestChecks,
  request: IncomingMessage,
  path: string,
): Promise<unknown> {
  const { method = "GET" } = request;
  const readBody = () => readBytes(request, deviceLimits.maxBodyBytes);
  const is = (...allowed: readonly string[]) => {
    if (!allowed.includes(method)) throw methodNotAllowed(method, path, allowed);
  };
  const [, resource = "", address] = path.split("/");
  switch (resource) {
    case "":
    case "value": {
      is("GET", "PUT");
      if (method === "PUT") {
        return guard(writePin, async () => {
          const value = valueIn(await readBody());
          await admit(value);
          return device.write(value);
        });
      }
      const view = await guard(getReservation, () => device.show());
      return resource === "" ? view : typedValue(view.observed);
    }
    case "i2c": {
      is("POST");
      const schema = i2cTransactionSchema.omit({ token: true });
      return guard(transferI2c, async () => {
        const { operations } = parseInput(schema, parseJson(await readBody()), "transaction");
        return busResultSchema.parse(await device.i2c(address, operations, beginChange));
      });
    }
    case "spi": {
      is("POST");
      const schema = spiTransactionSchema.omit({ token: true });
      return guard(transferSpi, async () =>
        device.spi(parseInput(schema, parseJson(await readBody()), "transaction"), beginChange),
      );
    }
    default:
      throw new MeshError("NOT_FOUND", `${path} not found: the available paths are ${PATHS}`);
  }
}

/** Parses text such as `high`, or JSON: either the value itself, or an object with `value` as in the REST API. */
function valueIn(body: Uint8Array): GpioValue {
  const text = Buffer.from(body).toString("utf8").trim();
  if (!text.startsWith("{")) {
    const value = pinValueOf(text);
    if (value !== undefined) return value;
    throw fieldError("Invalid value: value", "value", VALUE);
  }
  const json = parseJson(body) as { readonly value?: unknown };
  return parseInput(gpioValueSchema, json.value ?? json, "value");
}

/** Formats a state in the text syntax that `valueIn` accepts. */
function typedValue({ dutyCycle, frequencyHz, level }: Awaited<ReturnType<HeldDevice["write"]>>): string {
  if (level !== null) return `${level}\n`;
  const parts = [
    ...(dutyCycle === null ? [] : [`${Number((dutyCycle * 100).toFixed(3))}%`]),
    ...(frequencyHz === null ? [] : [`${frequencyHz}Hz`]),
  ];
  return `${parts.length === 0 ? "unknown" : parts.join(",")}\n`;
}
