import { createHash } from "node:crypto";
import type { NetworkInterfaceInfo } from "node:os";
import type { Documents } from "@pi-controller/document";
import {
  Reconciler,
  type ReconcilerComponents,
  type Service,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { networkWith, ownNetworks, routerIdOf } from "./networks.ts";
import { type AddressStore, addressNodesCollection } from "./records.ts";
import type { AddressClient } from "./root/index.ts";
import type { SharedAddress } from "./root/schemas.ts";

export interface VirtualAddressReconcilerComponents extends ReconcilerComponents {
  readonly host: AddressClient;
  readonly documents: Pick<Documents, "own">;
  readonly self: NodeId;
  /** The addresses of the other members at this site, including those that are down. */
  readonly otherAddresses: () => readonly string[];
  /** Whether an address that was set at this site is for this node to share. */
  readonly isOwnSite: (site: string) => boolean;
  /** Where this node's web page answers on the loopback interface. */
  readonly page: () => SharedAddress["page"];
  readonly store: Pick<AddressStore, "find" | "observe">;
  readonly interfaces: () => NodeJS.Dict<NetworkInterfaceInfo[]>;
  /** Called every few seconds while there is an address, and once when there is none. */
  readonly onPoll: () => void;
}

/** Nothing announces a change of the interfaces or of who holds the address, so they are polled. */
const POLL = { initialMs: 2_000, maximumMs: 2_000, jitterFraction: 0 } as const;
/** The delay after a failure, which a user may fix by installing what is missing. */
const RETRY_MS = 30_000;
const NO_NETWORK = "This node is not in the same network as the address";
const OTHER_SITE = "This node is at another site than the address";
/** A placeholder peer. Without any, keepalived would multicast to the whole network. */
const NOBODY = "127.0.0.1";

/** Keeps this node's keepalived configuration in line with the signed address and the current members. */
export class VirtualAddressReconciler implements Service {
  readonly name = "mesh-address";
  readonly #components: VirtualAddressReconcilerComponents;
  /** The address from the last validly signed record. */
  #address: string | null = null;
  #site = "";
  #applied: string | undefined;
  #retryMs = 0;
  #problem: string | null = null;
  readonly #reconciler: Reconciler;
  #unsubscribe: Unsubscribe | undefined;

  constructor(components: VirtualAddressReconcilerComponents) {
    this.#components = components;
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#follow(),
      failureMessage: "Could not apply the mesh's virtual address on this node",
      retry: POLL,
      debounceMs: 0,
    });
  }

  async start(): Promise<void> {
    this.#read();
    this.#unsubscribe = this.#components.store.observe(() => this.#reconciler.trigger());
    this.#reconciler.trigger();
  }

  async stop(): Promise<void> {
    this.#reconciler.stop();
    this.#unsubscribe?.();
  }

  /** The address that the nodes share; null if there is none. */
  current(): string | null {
    return this.#address;
  }

  /** Why keepalived could not be configured; null if it was; undefined before the first attempt. */
  failure(): string | null | undefined {
    return this.#applied === undefined ? undefined : this.#problem;
  }

  /** The addresses of the other machines that share it. */
  peers(): readonly string[] {
    const wanted = this.#wanted();
    return wanted === null ? [] : wanted.peers.filter((peer) => peer !== NOBODY);
  }

  /** Reads the chosen address again. The machine is configured in the background, since that can outlast a request. */
  refresh(): void {
    this.#read();
  }

  /** Skips the delay after a failure, whose cause has been fixed. */
  retrySoon(): void {
    this.#retryMs = 0;
  }

  async #follow(): Promise<void> {
    this.#read();
    this.#components.onPoll();
    await this.#apply();
    await this.#publish();
    if (!this.#isUnused()) this.#reconciler.retryLater();
  }

  #isUnused(): boolean {
    const record = this.#components.store.find();
    const isUndone = this.#applied === JSON.stringify(null) && this.#problem === null;
    const isPublished = this.#components.documents.own.collection(addressNodesCollection).all().length > 0;
    return record === undefined && this.#address === null && isUndone && !isPublished;
  }

  #read(): void {
    const record = this.#components.store.find()?.spec;
    this.#address = record?.address ?? null;
    this.#site = record?.site ?? "";
  }

  #wanted(): SharedAddress | null {
    const { interfaces, isOwnSite, otherAddresses, page, self } = this.#components;
    const address = this.#address;
    const network = address === null ? undefined : networkWith(address, ownNetworks(interfaces()));
    if (address === null || network === undefined || !isOwnSite(this.#site)) return null;
    const peers = otherAddresses().filter(
      (other) => other !== address && other !== network.own && networkWith(other, [network]) !== undefined,
    );
    return {
      address,
      interface: network.interface,
      own: network.own,
      peers: peers.length === 0 ? [NOBODY] : [...new Set(peers)].sort(),
      routerId: routerIdOf(address),
      priority: 1 + ((createHash("sha256").update(self).digest()[0] ?? 0) % 254),
      page: page(),
    };
  }

  async #apply(): Promise<void> {
    const { clock, host } = this.#components;
    const wanted = this.#wanted();
    const text = JSON.stringify(wanted);
    if (text === this.#applied && clock.monotonic() < this.#retryMs) return;
    // Most machines have never had a shared address, and checking that needs no root.
    if (wanted === null && !(await host.sharesAddress())) this.#problem = null;
    else if (text !== this.#applied || this.#problem !== null) {
      this.#problem = await host.shareAddress(wanted).then(
        () => null,
        (error: unknown) => {
          if (error instanceof MeshError) return error.message;
          throw error;
        },
      );
    }
    this.#applied = text;
    this.#retryMs = this.#problem === null ? Number.POSITIVE_INFINITY : clock.monotonic() + RETRY_MS;
  }

  /** Publishes this node's state if it has changed. */
  async #publish(): Promise<void> {
    const { documents, interfaces, isOwnSite, self } = this.#components;
    const records = documents.own.collection(addressNodesCollection);
    const address = this.#address;
    if (address === null) {
      if (records.get(self) !== undefined) await records.delete(self);
      return;
    }
    const hasIt = Object.values(interfaces()).some((infos) =>
      infos?.some((info) => info.address === address),
    );
    const obstacle = isOwnSite(this.#site) ? NO_NETWORK : OTHER_SITE;
    const problem = this.#problem ?? (this.#wanted() === null ? obstacle : null);
    await records.put(self, { node: self, address, hasIt, problem });
  }
}
