import {
  type NodeGpio,
  type OnExpire,
  type ReservationRequest,
  reservationRequestSchema,
  safeTransactionOf,
} from "@pi-controller/pins/contract";
import { fieldError, parseInput } from "@pi-controller/schema";
import { amountIn, filledIn, numberIn } from "../forms/filled-in.ts";
import { typedMilliseconds, typedSeconds } from "../forms/typed-duration.ts";
import { parseHexBytes } from "./buses/exchanges.ts";
import { kindOf } from "./resource.ts";

/** The default PWM frequency, high enough that an LED does not flicker. */
const USUAL_FREQUENCY_HZ = 1_000;

/** The form values of a reservation. Numbers stay strings until they are submitted. */
export type ReservationDraft = Readonly<typeof emptyDraft>;

export const emptyDraft = {
  kind: "output" as "input" | "output" | "pwm",
  name: "",
  purpose: "",
  namespace: "default",
  isLease: true,
  ttlMs: "60000",
  onExpire: "input" as OnExpire,
  /** Hexadecimal, with a semicolon between writes. */
  safeBytes: "",
  spiMode: "0",
  spiSpeedHz: "500000",
  watchdogMs: "",
  pull: "none",
  edges: "both",
  debounceMs: "0",
  activeLow: false,
  drive: "push-pull",
  initial: "low",
  method: "auto",
  frequencyHz: String(USUAL_FREQUENCY_HZ),
  dutyPercent: "0",
  inverted: false,
  priority: "0",
  preemptible: false,
  preempt: false,
  waitSeconds: "0",
  powerMilliwatts: "0",
  keep: "auto" as "auto" | "yes" | "no",
};

/** The default frequency, or the nearest one that the pin supports. Software PWM reaches only 100 Hz. */
export function frequencyFor(pwm: NodeGpio["pwm"]): number {
  const possible = pwm.map(({ minFrequencyHz, maxFrequencyHz }) =>
    Math.min(Math.max(USUAL_FREQUENCY_HZ, minFrequencyHz), maxFrequencyHz),
  );
  const distance = (hertz: number) => Math.abs(hertz - USUAL_FREQUENCY_HZ);
  return possible.sort((a, b) => distance(a) - distance(b))[0] ?? USUAL_FREQUENCY_HZ;
}

/**
 * Converts form values to a request.
 *
 * @throws MeshError INVALID_ARGUMENT that names the invalid fields
 */
export function requestOf(
  draft: ReservationDraft,
  place: { readonly node: string; readonly resource: string },
): ReservationRequest {
  const isPin = kindOf(place.resource) === "pin";
  const isDriven = isPin && draft.kind !== "input";
  const safeTransaction = safeTransactionIn(draft, place.resource);
  const hasSafeState = isDriven || safeTransaction !== undefined;
  const waitSeconds = typedSeconds(draft.waitSeconds);
  const body = {
    ...place,
    mode: isPin ? modeOf(draft) : { kind: kindOf(place.resource) },
    namespace: draft.namespace.trim(),
    ...filledIn({ name: draft.name.trim() }),
    purpose: draft.purpose.trim(),
    ttlMs: draft.isLease ? typedMilliseconds(draft.ttlMs) : null,
    onExpire: isDriven ? draft.onExpire : "input",
    ...(safeTransaction && { safeTransaction }),
    watchdogMs: hasSafeState && draft.watchdogMs.trim() !== "" ? typedMilliseconds(draft.watchdogMs) : null,
    priority: numberIn(draft.priority),
    preemptible: draft.preemptible,
    preempt: draft.preempt,
    waitMs: typeof waitSeconds === "number" ? Math.round(waitSeconds * 1_000) : waitSeconds,
    powerMilliwatts: amountIn(draft.powerMilliwatts, "mW"),
    ...(draft.keep === "auto" || !isDriven ? {} : { keep: draft.keep === "yes" }),
  };
  return parseInput(reservationRequestSchema, body, "reservation");
}

/** @returns undefined for a pin, or if the field is empty */
function safeTransactionIn(draft: ReservationDraft, resource: string): object | undefined {
  const bus = kindOf(resource);
  const texts = draft.safeBytes.split(";").filter((text) => text.trim() !== "");
  if (bus === "pin" || texts.length === 0) return undefined;
  const writes = texts.map((text) => {
    const bytes = parseHexBytes(text);
    if (bytes !== null && bytes.length > 0) return bytes;
    throw fieldError(
      "Invalid safe transaction",
      "safeTransaction",
      "Enter bytes in hexadecimal, such as 12 00",
    );
  });
  const settings = bus === "spi" && { mode: numberIn(draft.spiMode), speedHz: numberIn(draft.spiSpeedHz) };
  return { ...safeTransactionOf(bus, writes), ...settings };
}

function modeOf(draft: ReservationDraft): object {
  if (draft.kind === "input") {
    const { pull, edges, activeLow } = draft;
    return { kind: "input", pull, edges, activeLow, debounceMs: typedMilliseconds(draft.debounceMs) };
  }
  if (draft.kind === "output") {
    const { drive, initial, activeLow } = draft;
    return { kind: "output", drive, initial, activeLow };
  }
  const percent = amountIn(draft.dutyPercent, "%");
  // The schema's limits are fractions.
  if (typeof percent === "number" && (percent < 0 || percent > 100))
    throw fieldError("Invalid duty cycle", "mode.dutyCycle", "must be between 0 and 100");
  return {
    kind: "pwm",
    method: draft.method,
    frequencyHz: amountIn(draft.frequencyHz, "Hz"),
    dutyCycle: typeof percent === "number" ? percent / 100 : percent,
    inverted: draft.inverted,
  };
}
