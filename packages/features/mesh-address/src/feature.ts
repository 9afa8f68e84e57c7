import assert from "node:assert";
import { networkInterfaces } from "node:os";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import { ResourceStore, withResources } from "@pi-controller/feature/resources";
import { requireSigner } from "@pi-controller/feature/signing";
import { type CallContext, demand } from "@pi-controller/procedures";
import { MeshError, type NodeId, parseJson } from "@pi-controller/schema";
import { type MeshAddress, virtualAddress } from "./contract/index.ts";
import { formerAddress } from "./migrations/index.ts";
import { invalidAddress, ownNetworks, requireNetwork, siteOfAddress } from "./networks.ts";
import { keepalivedFindings, VacancyWatch } from "./problems.ts";
import { type AddressStore, addressNodesCollection, type ChosenAddress } from "./records.ts";
import { addressActions } from "./root/index.ts";
import { VirtualAddressReconciler } from "./virtual-address-reconciler.ts";

export interface MeshAddressFeature extends Feature {
  /** The virtual address, if the mesh has one. */
  readonly sharedAddresses: () => readonly string[];
  /** The addresses of the other machines that share the mesh address. */
  peers(): readonly string[];
  /** Lets a new cluster bring an address with it. */
  readonly setup: {
    /** Whether there is an address, and at least two nodes may hold it. */
    canMove(): boolean;
    /** @throws MeshError as `setMeshAddress` would */
    check(address: string, call: CallContext): Promise<void>;
    /** Changes nothing. @returns the caller's signed choice, with which any node can set the address later */
    sign(address: string, call: CallContext): Promise<string>;
    /** Does nothing if the mesh has that address. @throws MeshError FAILED_PRECONDITION if it has another one */
    set(choice: string): Promise<void>;
    /** Removes the address, unless somebody else has set it. */
    unset(choice: string): Promise<void>;
    /** Installs keepalived on this machine. */
    install(): Promise<void>;
  };
}

/** Gives the mesh one virtual IP address, at which a running node always answers. */
export function meshAddressFeature(context: FeatureContext): MeshAddressFeature {
  const { apiUrl, boardOf, clock, documents, nodes, siteOf } = context;
  const store: AddressStore = new ResourceStore<ChosenAddress, MeshAddress>(context, virtualAddress, {
    async check({ address }, before, call) {
      await requireSigner(call);
      if (address !== before?.address) await requireFree(context, address);
      return withSite(context, store, address);
    },
    restorable: ({ address }) => withSite(context, store, address),
    afterEdit: () => reconciler.refresh(),
    showSetting: () => view(),
    describe: ({ address }) => `Virtual address ${address}`,
    recordKind: "mesh-address",
    backup: { stepTitle: "Restore the virtual address", labelOf: ({ address }) => address },
    formerly: formerAddress,
  });
  const vacancy = new VacancyWatch(clock);
  const host = context.rootClient(addressActions);
  const reconciler = new VirtualAddressReconciler({
    ...context,
    host,
    self: nodes.self,
    interfaces: networkInterfaces,
    store,
    otherAddresses: () => otherAddresses(context),
    isOwnSite: (chosen) => siteOfAddress(chosen, nodes.all().map(siteOf)) === siteOf(nodes.self),
    onPoll: () => vacancy.record(unsortedView()),
    page() {
      const { hostname, port, protocol } = new URL(apiUrl());
      const usual = protocol === "https:" ? 443 : 80;
      return { address: hostname.replace(/^\[|\]$/g, ""), port: Number(port || usual) };
    },
  });

  const unsortedView = (): MeshAddress => {
    const address = reconciler.current();
    return { address, nodes: address === null ? [] : nodes.all().map((id) => nodeView(id, address)) };
  };
  const view = (): MeshAddress => {
    const { address, nodes: views } = unsortedView();
    return {
      address,
      nodes: views.toSorted((one, other) => one.name.localeCompare(other.name, "en", { numeric: true })),
    };
  };
  const nodeView = (id: NodeId, address: string): MeshAddress["nodes"][number] => {
    const record = documents.node(id).collection(addressNodesCollection).get(id);
    const known = { id, name: nodes.nameOf(id), simulated: boardOf(id)?.simulated ?? false };
    if (!nodes.isAlive(id) || record?.address !== address)
      return { ...known, state: "unknown", problem: null };
    const { hasIt, problem } = record;
    return { ...known, state: problem !== null ? "off" : hasIt ? "has-it" : "ready", problem };
  };

  return withResources([store], {
    problems: {
      current: () => [
        ...vacancy.findings(),
        ...keepalivedFindings(nodes.nameOf(nodes.self), reconciler.failure()),
      ],
    },
    services: [reconciler],
    sharedAddresses() {
      const address = reconciler.current();
      return address === null ? [] : [address];
    },
    peers: () => reconciler.peers(),
    setup: {
      canMove: () => unsortedView().nodes.filter(({ state }) => state !== "off").length > 1,
      async check(address, call) {
        demand(call.requester, { verb: "update", resource: "mesh" });
        if (address !== reconciler.current()) await requireFree(context, address);
      },
      ...deferredChoice(context, store),
      install: () => host.installKeepalived().then(() => reconciler.retrySoon()),
    },
  } satisfies MeshAddressFeature);
}

/** A new address belongs to the site at which it was found to be free. */
function withSite({ nodes, siteOf }: FeatureContext, store: AddressStore, address: string): ChosenAddress {
  const current = store.find()?.spec;
  const site = address === current?.address ? current.site : siteOf(nodes.self);
  return site ? { address, site } : { address };
}

/** The user signs the address and its removal in advance, so that an operation can set it as a step, and take it back. */
function deferredChoice(
  context: FeatureContext,
  store: AddressStore,
): Pick<MeshAddressFeature["setup"], "set" | "sign" | "unset"> {
  const { log } = store;
  const editsIn = (choice: string) => [parseJson(choice)].flat().map((record) => log.decode(record));
  return {
    async sign(address, call) {
      const edit = log.decode(await store.prepare(withSite(context, store, address), call));
      assert(edit);
      const removal = {
        part: edit.part,
        content: null,
        heads: [edit],
        replaces: [edit],
        rank: "lowest",
      } as const;
      const edits = [edit, ...(await log.signAll({ id: edit.id, name: edit.name }, [removal], call))];
      return JSON.stringify(edits.map(({ record }) => record));
    },
    async set(choice) {
      const [edit] = editsIn(choice);
      if (edit === undefined || (await log.problemOf(edit)) !== undefined)
        throw new MeshError(
          "FAILED_PRECONDITION",
          "The login that chose the virtual address is no longer valid",
        );
      if (store.find() === undefined) await log.publish(edit.record);
      const address = store.find()?.spec.address;
      const now = address === undefined ? "no virtual address" : `the virtual address ${address}`;
      if (address !== store.specWith(edit)?.address)
        throw new MeshError("FAILED_PRECONDITION", `The mesh now has ${now}`);
    },
    async unset(choice) {
      const [edit, removal] = editsIn(choice);
      if (store.find()?.signature === edit?.signature) await log.publish(removal?.record);
    },
  };
}

/** @throws MeshError INVALID_ARGUMENT if the address is outside this node's networks, or in use */
async function requireFree(context: FeatureContext, address: string): Promise<void> {
  const network = requireNetwork(address, ownNetworks(networkInterfaces()));
  if (address === network.own || otherAddresses(context).includes(address)) {
    throw invalidAddress("is the address of a node: choose an unused one");
  }
  if (context.isSimulated) return;
  const { findAddressOwner } = await import("./address-check.ts");
  const holder = await findAddressOwner(address, context.clock);
  if (holder === undefined) return;
  throw invalidAddress(`is in use by another machine (${holder}): choose an unused one`);
}

/** The IPv4 addresses of the other members at this node's site. */
function otherAddresses({ apiUrlsOf, nodes, siteOf }: FeatureContext): string[] {
  return nodes
    .all()
    .filter((node) => node !== nodes.self && siteOf(node) === siteOf(nodes.self))
    .flatMap((node) => apiUrlsOf(node))
    .map((url) => new URL(url).hostname)
    .filter((address) => !address.startsWith("["));
}
