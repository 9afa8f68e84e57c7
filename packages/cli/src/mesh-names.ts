import { listUsers } from "@pi-controller/access/contract";
import type { Client } from "@pi-controller/client";
import {
  type GpioValue,
  type GpioView,
  gpioResourceTextSchema,
  MeshError,
  reservationIdSchema,
} from "@pi-controller/schema";
import { allPages } from "./all-pages.ts";
import type { Terminal } from "./terminal.ts";

/** As libp2p and this product write them; no name is that long. */
const NODE_ID = /^(12D3KooW[1-9A-HJ-NP-Za-km-z]{44}|manual-[0-9a-f-]{36})$/;

export interface Connected {
  readonly client: Pick<Client, "call" | "gpio" | "nodes" | "session">;
  /** Empty without a login: only the node knows what it calls a Unix user. */
  readonly userName: string;
}

export type Reservation = Pick<GpioView, "id" | "token"> & Partial<Pick<GpioView, "mode">>;

/** Port: finds by name what programs call by an id. */
export interface Names {
  /** @returns the id of a node. @throws MeshError */
  node(name: string): Promise<string>;
  /** @returns the id of a user. @throws MeshError */
  user(name: string): Promise<string>;
  /**
   * @param text id of a reservation, or `NODE/PIN`
   * @param value that is to be written: reserves the pin when the user does not hold it
   * @throws MeshError
   */
  reservation(text: string, value?: GpioValue): Promise<Reservation>;
}

/** Whether words are node and pin, which together stand for a reservation. */
export function isPinOfNode([node, pin]: readonly string[]): boolean {
  const isWhole = node === undefined || node.includes("/") || reservationIdSchema.safeParse(node).success;
  return !isWhole && gpioResourceTextSchema.safeParse(pin).success;
}

export class MeshNames implements Names {
  readonly #connected: () => Promise<Connected>;
  readonly #terminal: Pick<Terminal, "note">;

  constructor(connected: () => Promise<Connected>, terminal: Pick<Terminal, "note">) {
    this.#connected = connected;
    this.#terminal = terminal;
  }

  async node(name: string): Promise<string> {
    if (NODE_ID.test(name)) return name;
    const { client } = await this.#connected();
    const { items } = await allPages((page) => client.nodes.list({ ...page, search: name }));
    const called = items.filter((node) => node.name === name || node.displayName === name);
    const [node, another] = called;
    if (node === undefined) throw new MeshError("NOT_FOUND", `There is no node called ${name}`);
    if (another === undefined) return node.id;
    const ids = called.map(({ id }) => id).join(", ");
    throw new MeshError("INVALID_ARGUMENT", `Several nodes are called ${name}; give the id instead: ${ids}`);
  }

  async user(name: string): Promise<string> {
    const { client } = await this.#connected();
    const { items } = await client.call(listUsers, {});
    const user = items.find((each) => each.name === name || each.id === name);
    if (user === undefined) throw new MeshError("NOT_FOUND", `There is no user called ${name}`);
    return user.id;
  }

  async reservation(text: string, value?: GpioValue): Promise<Reservation> {
    const { client } = await this.#connected();
    const end = text.lastIndexOf("/");
    if (end < 0) return client.gpio.get(text);
    const name = text.slice(0, end);
    const resource = text.slice(end + 1);
    const node = await this.node(name);
    const { items } = await client.gpio.list({ node, resource });
    const held = items.filter(({ state }) => state === "granted");
    const userName = held.length === 0 ? undefined : await this.#userName();
    const own = held.find(({ holder }) => holder.userName === userName);
    if (own !== undefined) return own;
    const [other] = held;
    if (value === undefined) {
      if (other !== undefined) return other;
      throw new MeshError("NOT_FOUND", `${resource} of ${name} is not reserved`);
    }
    const mode = { kind: "level" in value ? "output" : "pwm" } as const;
    const made = await client.gpio.reserve({ node, resource, mode, ttlMs: null, purpose: "pictl" });
    this.#terminal.note(
      `You hold ${resource} of ${name} now, until: pictl pins release ${name} ${resource}\n`,
    );
    return made;
  }

  async #userName(): Promise<string | undefined> {
    const { client, userName } = await this.#connected();
    return userName === "" ? (await client.session.status()).principal?.userName : userName;
  }
}
