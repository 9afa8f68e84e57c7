// Decides how an agent may drive a pin. Whatever it drives has a lease, and goes to a safe state when that ends.
import type { GpioMode, GpioView } from "@pi-controller/hardware/schemas";
import { getReservation, releasePin, renewPin, reservePin, writePin } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import { type Mesh, optional } from "../mesh.ts";
import type { Plan } from "../plans.ts";
import { type FoundPin, pinSummary, pinText } from "./pin-names.ts";

/** Marks an agent's reservations, for people and for later calls. */
const AGENT_PURPOSE = "MCP agent";
/** Every pin can do this much, even without hardware PWM. */
const DEFAULT_FREQUENCY_HZ = 100;
const FIRST_READING_WITHIN_MS = 2_000;

export interface PinRequest {
  readonly value: "high" | "low" | "pwm" | "input" | "release";
  readonly dutyCycle?: number | undefined;
  readonly frequencyHz?: number | undefined;
  readonly seconds: number;
}

const SAFE_STATES = {
  input: "becomes an input",
  low: "goes low",
  high: "goes high",
  hold: "keeps its state",
};

/** @throws MeshError FAILED_PRECONDITION if the pin is not the agent's to change; INVALID_ARGUMENT */
export function planPin(
  pin: FoundPin & { readonly isStopped: boolean },
  request: PinRequest,
  userName: string,
): Plan {
  const { held } = pin;
  if (held !== undefined) requireUsable(held, userName);
  if (request.value === "release") return planRelease(pin);
  const mode = modeOf(request, held?.mode);
  const kept = held?.mode.kind === mode.kind ? held : undefined;
  const isTakeover = held !== undefined && !isAgents(held);
  if (held !== undefined && kept === undefined && (isTakeover || hasUsersWiring(held))) {
    throw refusal(held, `is reserved as ${held.mode.kind}`);
  }
  if (held !== undefined && pin.isStopped && mode.kind !== "input") {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${pinText(held)} is under an emergency stop. Only the user can clear it`,
    );
  }
  const onExpire = kept?.onExpire ?? defaultSafeState(mode);
  const ttlMs = request.seconds * 1_000;
  const value =
    mode.kind === "pwm" ? `PWM, duty cycle ${mode.dutyCycle} at ${mode.frequencyHz} Hz` : request.value;
  return {
    title: `Set ${pinText(pin)} to ${value}`,
    details: [
      `After ${request.seconds} s the pin is released, and ${SAFE_STATES[onExpire]}.`,
      ...(isActiveLow(mode) ? ["The pin is active low, so the voltage is the opposite of its value."] : []),
      ...(isTakeover ? ["This replaces your permanent reservation with one that expires."] : []),
    ],
    async apply(mesh) {
      if (kept !== undefined && !isTakeover) return pinSummary(await drive(mesh, kept, mode, ttlMs));
      // A reservation without a lease cannot be given one.
      if (held !== undefined) await release(mesh, held);
      const reserving = mesh.call(reservePin, {
        node: pin.node,
        resource: pin.resource,
        name: pin.name,
        namespace: held?.namespace,
        powerMilliwatts: held?.powerMilliwatts,
        purpose: AGENT_PURPOSE,
        mode,
        ttlMs,
        onExpire,
      });
      const reserved = await (held === undefined ? reserving : reserving.catch(reportLostReservation));
      return pinSummary(mode.kind === "input" ? await withReading(mesh, reserved) : reserved);
    },
  };
}

/** A pin that was assigned to PWM at boot cannot be an input. */
function defaultSafeState({ kind }: Pick<GpioMode, "kind">): "low" | "input" {
  return kind === "pwm" ? "low" : "input";
}

function isActiveLow(mode: object): boolean {
  return "activeLow" in mode && mode.activeLow === true;
}

/** These settings come from a reservation of the user's. Another mode would lose them, and could leave a relay on. */
function hasUsersWiring({ mode, onExpire }: GpioView): boolean {
  return isActiveLow(mode) || onExpire !== defaultSafeState(mode);
}

/** An error alone would suggest that nothing has changed. */
function reportLostReservation(error: unknown): never {
  if (!(error instanceof MeshError)) throw error;
  const message = `The pin was released, and could not be reserved again: ${error.message}`;
  throw new MeshError(error.code, message, { cause: error });
}

/** A new reservation has no reading yet. */
async function withReading(mesh: Mesh, reserved: GpioView): Promise<GpioView> {
  const read = () => mesh.call(getReservation, { id: reserved.id });
  const hasLevel = ({ observed }: GpioView) => typeof observed.value?.level === "string";
  const poll = () => mesh.poll(read, hasLevel, FIRST_READING_WITHIN_MS);
  return (await optional(mesh, "value", getReservation, poll)) ?? reserved;
}

function planRelease(pin: FoundPin): Plan {
  const { held } = pin;
  if (held === undefined) throw new MeshError("FAILED_PRECONDITION", `${pinText(pin)} is already free`);
  return {
    title: `Release ${pinText(pin)}`,
    details: [`The reservation ends, and the pin ${SAFE_STATES[held.onExpire]}.`],
    async apply(mesh) {
      await release(mesh, held);
      return {};
    },
  };
}

function isAgents({ purpose }: GpioView): boolean {
  return purpose === AGENT_PURPOSE;
}

function requireUsable(held: GpioView, userName: string): void {
  if (held.holder.userName !== userName) throw refusal(held, `is held by ${held.holder.userName}`);
  // That program would keep renewing the lease, and with it the agent's value.
  const isProgram = !isAgents(held) && (held.ttlMs !== null || held.onlyInBoot !== undefined);
  if (isProgram) throw refusal(held, "is in use by a program");
  if (held.onExpire === "hold") throw refusal(held, "is reserved without a safe state");
}

function refusal(held: GpioView, reason: string): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    `${pinText(held)} ${reason}. Its holder has to release it first`,
  );
}

/** Keeps the settings of the current mode that the request does not name, such as `activeLow`. */
function modeOf({ dutyCycle, frequencyHz, value }: PinRequest, current: GpioMode | undefined) {
  // Ignoring them would run a fan at full speed that was meant to run slowly.
  if (value !== "pwm" && (dutyCycle ?? frequencyHz) !== undefined) {
    throw new MeshError("INVALID_ARGUMENT", `dutyCycle and frequencyHz need the value pwm, not ${value}`);
  }
  if (value === "high" || value === "low") {
    return { ...(current?.kind === "output" && current), kind: "output", initial: value } as const;
  }
  if (value !== "pwm") return { ...(current?.kind === "input" && current), kind: "input" } as const;
  if (dutyCycle === undefined) throw new MeshError("INVALID_ARGUMENT", "pwm needs a dutyCycle from 0 to 1");
  const pwm = current?.kind === "pwm" ? current : { frequencyHz: DEFAULT_FREQUENCY_HZ };
  return { ...pwm, kind: "pwm", dutyCycle, frequencyHz: frequencyHz ?? pwm.frequencyHz } as const;
}

async function drive(
  mesh: Mesh,
  held: GpioView,
  mode: ReturnType<typeof modeOf>,
  ttlMs: number,
): Promise<GpioView> {
  const grant = grantOf(held);
  const { remainingMs } = await mesh.call(renewPin, { ...grant, ttlMs });
  if (mode.kind === "input") return mesh.call(getReservation, { id: held.id });
  const value =
    mode.kind === "output"
      ? { level: mode.initial }
      : { dutyCycle: mode.dutyCycle, frequencyHz: mode.frequencyHz };
  return { ...(await mesh.call(writePin, { ...grant, value })), remainingMs };
}

function release(mesh: Mesh, held: GpioView): Promise<null> {
  return mesh.call(releasePin, grantOf(held));
}

/** The fencing token ties a plan to the grant that it was made for. */
function grantOf(held: GpioView): { readonly id: string; readonly token: string } {
  if (held.token === null)
    throw new MeshError("FAILED_PRECONDITION", `${pinText(held)} has not been granted yet`);
  return { id: held.id, token: held.token };
}
