import type { HeldDevice } from "@pi-controller/kubernetes";
import {
  busResultSchema,
  type GpioValue,
  gpioValueSchema,
  i2cTransactionSchema,
  MeshError,
  parseInput,
  pinValueOf,
  spiTransactionSchema,
} from "@pi-controller/schema";
import { parseJson } from "../http/body.ts";
import { methodNotAllowed } from "../http/http-rejection.ts";

export interface DeviceRequest {
  readonly method: string;
  /** Without its query. */
  readonly path: string;
  readonly readBody: () => Promise<Uint8Array>;
}

const VALUE = 'must be high or low, for PWM 25%, 50Hz or 25%,50Hz, or JSON such as {"level":"high"}';
const PATHS = "/, /value, /changes, /i2c and /spi";

/**
 * Answers what a container asks of its device, but for changes, which are a stream. Bodies are those of the REST API, without the
 * token: anyone who has the socket is the holder.
 *
 * @returns text, or what is to be sent as JSON
 * @throws MeshError, HttpRejection
 */
export async function answerDevice(device: HeldDevice, request: DeviceRequest): Promise<unknown> {
  const { method, path } = request;
  const is = (...allowed: readonly string[]) => {
    if (!allowed.includes(method)) throw methodNotAllowed(method, path, allowed);
  };
  const [, resource = "", address] = path.split("/");
  switch (resource) {
    case "":
    case "value": {
      is("GET", "PUT");
      if (method === "PUT") return device.write(valueIn(await request.readBody()));
      const view = await device.show();
      return resource === "" ? view : typedValue(view.observed);
    }
    case "i2c": {
      is("POST");
      const schema = i2cTransactionSchema.omit({ token: true });
      const { operations } = parseInput(schema, parseJson(await request.readBody()), "transaction");
      return busResultSchema.parse(await device.i2c(address, operations));
    }
    case "spi": {
      is("POST");
      const schema = spiTransactionSchema.omit({ token: true });
      return device.spi(parseInput(schema, parseJson(await request.readBody()), "transaction"));
    }
    default:
      throw new MeshError("NOT_FOUND", `${path} not found: there are ${PATHS}`);
  }
}

/** What is typed, or JSON: the value itself, or in `value` as in the REST API. */
function valueIn(body: Uint8Array): GpioValue {
  const text = Buffer.from(body).toString("utf8").trim();
  if (!text.startsWith("{")) {
    const value = pinValueOf(text);
    if (value !== undefined) return value;
    throw new MeshError("INVALID_ARGUMENT", `Invalid value: value: ${VALUE}`, {
      fields: [{ field: "value", message: VALUE }],
    });
  }
  const json = parseJson(body) as { readonly value?: unknown };
  return parseInput(gpioValueSchema, json.value ?? json, "value");
}

/** As it can be typed. */
function typedValue({ dutyCycle, frequencyHz, level }: Awaited<ReturnType<HeldDevice["write"]>>): string {
  if (level !== null) return `${level}\n`;
  const parts = [
    ...(dutyCycle === null ? [] : [`${Number((dutyCycle * 100).toFixed(3))}%`]),
    ...(frequencyHz === null ? [] : [`${frequencyHz}Hz`]),
  ];
  return `${parts.length === 0 ? "unknown" : parts.join(",")}\n`;
}
