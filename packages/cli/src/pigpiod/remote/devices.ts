import { CommandError } from "../command-error.ts";
import { Handles } from "../handles.ts";
import type { InputCache } from "./input-cache.ts";
import { isLeaseGone, Lease } from "./lease.ts";
import type { Link } from "./link.ts";
import type { Grant, RemoteNode } from "./remote-node.ts";
import type { User } from "./remote-pin.ts";

interface Components {
  readonly node: RemoteNode;
  readonly link: Link;
  readonly inputs: Pick<InputCache, "changing">;
  readonly warn: (message: string) => void;
}

interface Handle<Settings> {
  readonly lease: Lease;
  readonly user: User;
  readonly settings: Settings;
}

/** The open devices of one kind of bus. Handles of the same device share its reservation. */
export class Devices<Settings> {
  readonly #components: Components;
  readonly #kind: "i2c" | "spi";
  readonly #handles = new Handles<Handle<Settings>>();
  /** Kept after a release, so that a device that is opened again waits for that. */
  readonly #leases = new Map<string, Lease>();

  constructor(components: Components, kind: "i2c" | "spi") {
    this.#components = components;
    this.#kind = kind;
  }

  get isInUse(): boolean {
    return this.#handles.all().length > 0;
  }

  /** Opens a device, which its first transaction reserves. @returns its handle @throws CommandError NO_HANDLE */
  add(user: User, resource: string, settings: Settings): number {
    const lease =
      this.#leases.get(resource) ?? new Lease(this.#components, resource, () => ({ kind: this.#kind }));
    this.#leases.set(resource, lease);
    return this.#handles.add({ lease, user, settings });
  }

  /** Opens and reserves a device. @returns its handle @throws CommandError NO_HANDLE; MeshError */
  async open(user: User, resource: string, settings: Settings): Promise<number> {
    const handle = this.add(user, resource, settings);
    const entry = this.#handles.get(handle);
    try {
      await this.#reserve(user, entry);
      return handle;
    } catch (error) {
      await this.#remove((each) => each === entry);
      throw error;
    }
  }

  /**
   * Runs a transaction. One that an outage interrupts is not repeated, because the device may have acted on it.
   *
   * @throws CommandError BAD_HANDLE; MeshError
   */
  async transact<T>(
    user: User,
    handle: number,
    run: (grant: Grant, settings: Settings) => Promise<T>,
  ): Promise<T> {
    const entry = this.#handles.get(handle);
    const attempt = async () => {
      await this.#reserve(user, entry);
      this.#requireOpen(entry);
      return this.#components.inputs.changing(() => entry.lease.use((grant) => run(grant, entry.settings)));
    };
    return attempt().catch((error: unknown) => {
      if (!isLeaseGone(error)) throw error;
      return attempt();
    });
  }

  /** @throws CommandError BAD_HANDLE */
  check(handle: number): void {
    this.#handles.get(handle);
  }

  /** @throws CommandError BAD_HANDLE */
  async close(handle: number): Promise<void> {
    const entry = this.#handles.get(handle);
    await this.#remove((each) => each === entry);
  }

  /** Closes the handles of a user, or all. Never rejects. */
  closeAll(user?: User): Promise<void> {
    return this.#remove((each) => user === undefined || each.user === user);
  }

  #reserve(user: User, entry: Handle<Settings>): Promise<void> {
    return this.#components.link.persist(() => {
      this.#requireOpen(entry);
      return entry.lease.use(async () => {});
    }, user.signal);
  }

  /** A handle may be closed while its command waits, and nothing would release a reservation that was made afterwards. */
  #requireOpen(entry: Handle<Settings>): void {
    if (!this.#handles.all().includes(entry)) throw new CommandError("BAD_HANDLE", "The handle was closed");
  }

  async #remove(matches: (entry: Handle<Settings>) => boolean): Promise<void> {
    const unused = new Set(this.#handles.remove(matches).map(({ lease }) => lease));
    for (const { lease } of this.#handles.all()) unused.delete(lease);
    await Promise.all([...unused].map((lease) => lease.release()));
  }
}
