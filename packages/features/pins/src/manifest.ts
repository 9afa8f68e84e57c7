import {
  defineManifest,
  eventText,
  meshEvent,
  readableByAll,
  readHostPort,
  writableByOperators,
} from "@pi-controller/schema";
import * as z from "zod";

const { info, warning, bad } = eventText;

/** Set if a Kubernetes cluster holds the pin. */
const cluster = z.string().optional();
const reservationData = {
  reservation: z.string(),
  resource: z.string(),
  namespace: z.string(),
  name: z.string().nullable(),
  holder: z.string(),
  cluster,
};
const stopScope = z.enum(["mesh", "node"]);

function pinLabel({ resource, name }: { resource: string; name: string | null }): string {
  return name === null ? resource : `${resource} (${name})`;
}

function stopLabel(scope: z.output<typeof stopScope>): string {
  return `emergency stop of ${scope === "mesh" ? "all outputs" : "its outputs"}`;
}

export const manifest = defineManifest({
  name: "gpio",
  resources: {
    gpio: writableByOperators,
    "gpio-stops": { ...writableByOperators, automation: ["list", "create"] },
    "gpio-quotas": readableByAll,
    "gpio-policy": readableByAll,
  },
  events: {
    "gpio.reservation.granted": meshEvent(reservationData, (data) =>
      info(`granted ${pinLabel(data)} to ${data.holder}`),
    ),
    "gpio.reservation.waiting": meshEvent(reservationData, (data) =>
      info(`put ${data.holder} in the queue for ${pinLabel(data)}`),
    ),
    /** `reason` is `released`, `expired`, `watchdog`, `preempted`, `forced`, `gave up waiting`, `not restored`, `stolen` or `old card`. */
    "gpio.reservation.ended": meshEvent(
      { ...reservationData, reason: z.string(), by: z.string() },
      ({ holder, reason, by, ...pin }) =>
        (reason === "released" ? info : warning)(
          `took ${pinLabel(pin)} back from ${holder}: ${reason}${by === holder ? "" : ` (${by})`}`,
        ),
    ),
    "gpio.reservation.transferred": meshEvent({ ...reservationData, from: z.string() }, (data) =>
      info(`handed ${pinLabel(data)} over from ${data.from} to ${data.holder}`),
    ),
    "gpio.desired.discarded": meshEvent({ ...reservationData, reason: z.string() }, (data) =>
      warning(`discarded the value set for ${pinLabel(data)} while the node was down: ${data.reason}`),
    ),
    "gpio.hardware.failed": meshEvent(
      { resource: z.string(), problem: z.string(), cluster },
      ({ resource, problem }) => bad(`reports a problem with ${resource}: ${problem}`),
    ),
    "gpio.guard.tripped": meshEvent(
      { resource: z.string(), name: z.string().nullable(), cause: z.string() },
      (data) => bad(`switched ${pinLabel(data)} off, because ${data.cause}`),
    ),
    "gpio.guard.failed": meshEvent({ problem: z.string() }, ({ problem }) =>
      bad(`has no working output guard: ${problem}`),
    ),
    "gpio.stop.set": meshEvent(
      // `stop` is its id, which all nodes share for a stop of the mesh. Stored events may lack it.
      {
        scope: stopScope,
        cause: z.string(),
        by: z.string(),
        reason: z.string(),
        stop: z.string().optional(),
      },
      ({ scope, cause, by, reason }) =>
        bad(`${stopLabel(scope)} by ${cause === "user" ? by : cause}${reason === "" ? "" : `: ${reason}`}`),
    ),
    "gpio.stop.cleared": meshEvent({ scope: stopScope, by: z.string() }, ({ scope, by }) =>
      warning(`${stopLabel(scope)} cleared by ${by}`),
    ),
  },
  settings: [
    {
      key: "gpio-driver",
      placeholder: "DRIVER",
      help: "gpiod (Linux kernel), pigpio (needs its daemon; not on a Pi 5), simulated, or auto",
      schema: z.enum(["auto", "gpiod", "pigpio", "simulated"], "must be auto, gpiod, pigpio or simulated"),
      defaultValue: "auto",
    },
    {
      key: "gpio-chip",
      placeholder: "LABEL",
      help: "label or name of the GPIO chip, such as gpiochip0, on machines other than a Raspberry Pi",
      schema: z.string("must be a label").max(64, "must have at most 64 characters"),
      defaultValue: "",
    },
    {
      key: "pigpiod",
      placeholder: "HOST:PORT",
      help: "address of the pigpio daemon",
      schema: z
        .string("must be host:port")
        .regex(/^([A-Za-z0-9.-]+|\[[0-9A-Fa-f:.]+\]):\d{1,5}$/, "must be host:port, such as 127.0.0.1:8888")
        .refine((text) => readHostPort(text) !== undefined, "must be host:port, such as 127.0.0.1:8888"),
      defaultValue: "127.0.0.1:8888",
    },
  ],
  stateFiles: {
    /** The expiry times of the leases on this node's pins. */
    leases: {
      name: "gpio-leases",
      backup: { omitted: "transient" },
      kind: "page",
      ifLost: "leases expire as if they had not been renewed",
    },
  },
});
