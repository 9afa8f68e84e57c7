// The rights that name a removed node's devices have to stay, because a replacement may bring the devices back. A device keeps
// its id through that, so the rights end when a device with another id takes the name.
import { devicesCollection } from "@pi-controller/devices";
import type { Collection } from "@pi-controller/document";
import type { MeshContext } from "@pi-controller/feature";
import { Reconciler, type Service, Subscriptions } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";

/** The devices that a node had at its removal, until their names are used again. */
export interface FormerDevices {
  node: NodeId;
  devices: { id: string; name: string }[];
}

export interface OrphanedGrantsComponents
  extends Pick<MeshContext, "clock" | "documents" | "logger" | "random"> {
  readonly trust: Pick<MeshContext["trust"], "view">;
  /** In the mesh document, by node. */
  readonly notes: () => Collection<FormerDevices>;
  readonly endGrants: (device: string) => Promise<void>;
}

/** Keeps a new device of this node from inheriting the rights to a removed node's device of the same name. */
export class OrphanedGrants implements Service {
  readonly name = "orphaned grants";
  readonly #components: OrphanedGrantsComponents;
  readonly #reconciler: Reconciler;
  readonly #subscriptions = new Subscriptions();

  constructor(components: OrphanedGrantsComponents) {
    this.#components = components;
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#settleAll(),
      failureMessage: "Could not end the rights to a removed node's device",
    });
  }

  async start(): Promise<void> {
    const { documents, notes } = this.#components;
    const check = () => this.#reconciler.trigger();
    this.#subscriptions.add(
      notes().observe(check),
      documents.own.collection(devicesCollection).observe(check),
    );
    check();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    await this.#reconciler.settled();
  }

  /** Call it before the removal, which deletes the node's document. @throws MeshError as `Collection.put` */
  async noteDevicesOf(node: NodeId): Promise<void> {
    const { documents, trust } = this.#components;
    if (!trust.view.members.has(node)) return;
    const devicesOf = (member: NodeId) => documents.node(member).collection(devicesCollection).all();
    // A dead node still lists the devices that were deleted since, and whose names may have new rights.
    const others = [...trust.view.members.keys()].filter((member) => member !== node).flatMap(devicesOf);
    const records = devicesOf(node).filter(({ name }) => !others.some((other) => other.name === name));
    await this.#store({ node, devices: records.map(({ id, name }) => ({ id, name })) });
  }

  async #settleAll(): Promise<void> {
    const { notes, trust } = this.#components;
    for (const note of notes().all()) {
      // A note about a member is from a removal that was refused, or is still under way.
      if (notes().get(note.node) === note && !trust.view.members.has(note.node)) await this.#settle(note);
    }
  }

  async #settle({ devices, node }: FormerDevices): Promise<void> {
    const { documents, endGrants } = this.#components;
    const own = documents.own.collection(devicesCollection).all();
    const ids = new Map(own.map(({ id, name }) => [name, id]));
    const reused = devices.filter(({ name }) => ids.has(name));
    if (reused.length === 0) return;
    for (const { id, name } of reused) if (ids.get(name) !== id) await endGrants(name);
    await this.#store({ node, devices: devices.filter((device) => !reused.includes(device)) });
  }

  #store(note: FormerDevices): Promise<void> {
    const notes = this.#components.notes();
    return note.devices.length > 0 ? notes.put(note.node, note) : notes.delete(note.node);
  }
}
