import {
  ArgumentsError,
  isRateLimited,
  type Mesh,
  type NameLookup,
  plainText,
  type Terminal,
} from "@pi-controller/cli-kit";
import {
  type GpioValue,
  type GpioView,
  gpioResourceTextSchema,
  reservationIdSchema,
} from "@pi-controller/hardware/schemas";
import { MeshError, standardResource } from "@pi-controller/schema";
import { getReservation, listReservations, reservePin } from "../contract/index.ts";

export type Reservation = Pick<GpioView, "id" | "token"> & Partial<Pick<GpioView, "mode">>;

interface ReservationsComponents {
  readonly mesh: Pick<Mesh, "call" | "userName"> & { readonly names: Pick<NameLookup, "id"> };
  readonly terminal: Pick<Terminal, "note">;
  /** Whether a pin refers to the user's own queued request, rather than another user's reservation of it. */
  readonly prefersQueue?: boolean;
}

/** Whether the first two words are a node and a pin, which together stand for a reservation. */
export function isPinOfNode([node, pin]: readonly string[]): boolean {
  const isWhole = node === undefined || node.includes("/") || reservationIdSchema.safeParse(node).success;
  return !isWhole && gpioResourceTextSchema.safeParse(standardResource(pin ?? "")).success;
}

/** Finds a reservation by its id, its name, or its node and pin. */
export class Reservations {
  readonly #components: ReservationsComponents;

  constructor(components: ReservationsComponents) {
    this.#components = components;
  }

  /**
   * @param text an id, a name, or `NODE/PIN`
   * @param value about to be written; the pin is reserved first if the user does not hold it
   * @throws MeshError; ArgumentsError for a word that is neither an id nor a reservation's name
   */
  async find(text: string, value?: GpioValue): Promise<GpioView> {
    const { mesh } = this.#components;
    if (reservationIdSchema.safeParse(text).success) return mesh.call(getReservation, { id: text });
    const slash = text.lastIndexOf("/");
    return slash < 0
      ? this.#byName(text)
      : this.#byPin(text.slice(0, slash), standardResource(text.slice(slash + 1)), value);
  }

  async #byName(name: string): Promise<GpioView> {
    const { mesh } = this.#components;
    const { items } = await mesh.call(listReservations, { name }).catch((error: unknown) => {
      if (error instanceof MeshError && error.code === "INVALID_ARGUMENT") return { items: [] };
      throw error;
    });
    const [first, second] = items;
    if (first === undefined) {
      throw new ArgumentsError(
        `“${name}” must be a node and its pin, such as kitchen GPIO17, or the name of a reservation`,
      );
    }
    if (second === undefined) return first;
    const pins = items.map(({ nodeName, resource }) => `${nodeName}/${resource}`).join(", ");
    throw new MeshError("INVALID_ARGUMENT", `Several reservations are called ${name}; give one of: ${pins}`);
  }

  async #byPin(nodeName: string, resource: string, value: GpioValue | undefined): Promise<GpioView> {
    const { mesh, prefersQueue, terminal } = this.#components;
    const node = await mesh.names.id("node", nodeName);
    const { items } = await mesh.call(listReservations, { node, resource });
    const own = items.length === 0 ? [] : await this.#ownOf(items);
    const isGranted = ({ state }: GpioView) => state === "granted";
    const held = own.find(isGranted);
    if (held !== undefined) return held;
    if (value === undefined) {
      const granted = items.find(isGranted);
      const found = prefersQueue === true ? (own[0] ?? granted) : (granted ?? own[0]);
      if (found !== undefined) return found;
      throw new MeshError("NOT_FOUND", `${resource} of ${nodeName} is not reserved`);
    }
    const mode = modeFor(value);
    const request = { node, resource, mode, ttlMs: null, purpose: "pictl" };
    const reserved = await mesh.call(reservePin, request).catch((error: unknown) => {
      throw items.some(isGranted) ? withWayOut(error, `${nodeName} ${resource}`) : error;
    });
    const name = plainText(reserved.nodeName);
    terminal.note(
      `You now hold ${resource} of ${name}. To release it: pictl pins release ${name} ${resource}\n`,
    );
    return reserved;
  }

  /** A rate limit must not keep a pin from being switched off, so all count as the user's own then. The node checks the holder anyway. */
  async #ownOf(items: readonly GpioView[]): Promise<readonly GpioView[]> {
    try {
      const userName = await this.#components.mesh.userName();
      return items.filter(({ holder }) => holder.userName === userName);
    } catch (error) {
      if (isRateLimited(error)) return items;
      throw error;
    }
  }
}

/** Adds what to type to the refusal of a pin that somebody else holds. */
function withWayOut(error: unknown, pin: string): unknown {
  if (!(error instanceof MeshError) || error.details.reason !== "PIN_RESERVED") return error;
  const advice = `To wait for it, use pictl pins reserve with --wait. To take it away: pictl pins release ${pin} --force`;
  return new MeshError(error.code, `${error.message}\n${advice}`, { ...error.details, cause: error });
}

/** The frequency belongs in the reservation, because the default one is too high for a pin without hardware PWM. */
function modeFor(value: GpioValue) {
  if ("level" in value) return { kind: "output" } as const;
  const { frequencyHz } = value;
  return { kind: "pwm", ...(frequencyHz === undefined ? {} : { frequencyHz }) } as const;
}
