import { networkInterfaces } from "node:os";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { requireSigner } from "@pi-controller/feature/signing";
import { type CallContext, demand, implement } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { getMeshAddress, type MeshAddress, removeMeshAddress, setMeshAddress } from "./contract/index.ts";
import { invalidAddress, ownNetworks, requireNetwork, siteOfAddress } from "./networks.ts";
import { keepalivedFindings, VacancyWatch } from "./problems.ts";
import {
  addressNodesCollection,
  createSignedAddress,
  MESH,
  meshAddressesCollection,
  type SignedAddress,
} from "./records.ts";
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
  const signedAddress = createSignedAddress(context);
  const vacancy = new VacancyWatch(clock);
  const host = context.rootClient(addressActions);
  const reconciler = new VirtualAddressReconciler({
    ...context,
    host,
    self: nodes.self,
    interfaces: networkInterfaces,
    signedAddress,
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

  return {
    procedures: [
      implement(getMeshAddress, (_, { tell }) => {
        tell?.({ revision: signedAddress.revisionOf(MESH) });
        return view();
      }),
      implement(setMeshAddress, async ({ address }, call) => {
        await requireSigner(call);
        const current = await signedAddress.get(MESH);
        if (address !== current?.address) await requireFree(context, address);
        const site = (address === current?.address ? current.site : siteOf(nodes.self)) ?? "";
        await signedAddress.put({ address, ...(site !== "" && { site }) }, call);
        await reconciler.refresh();
        return view();
      }),
      implement(removeMeshAddress, async (_, call) => {
        await signedAddress.delete(MESH, call);
        await reconciler.refresh();
        return null;
      }),
    ],
    problems: {
      current: () => [
        ...vacancy.findings(),
        ...keepalivedFindings(nodes.nameOf(nodes.self), reconciler.failure()),
      ],
    },
    services: [signedAddress, reconciler],
    signedRecords: [signedAddress],
    backupParts: [addressBackupPart(signedAddress)],
    conflicts: () => signedAddress.conflicts(),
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
      ...deferredChoice(signedAddress, () => siteOf(nodes.self)),
      install: () => host.installKeepalived().then(() => reconciler.retrySoon()),
    },
  };
}

/** Separates signing from setting, so that an operation can set the address as a step, and take it back. */
function deferredChoice(
  signedAddress: SignedAddress,
  ownSite: () => string | undefined,
): Pick<MeshAddressFeature["setup"], "set" | "sign" | "unset"> {
  const recordOf = (choice: string) => meshAddressesCollection.schema.parse(JSON.parse(choice));
  return {
    async sign(address, call) {
      await requireSigner(call);
      const site = ownSite() ?? "";
      return JSON.stringify(await signedAddress.sign({ address, ...(site !== "" && { site }) }, call));
    },
    async set(choice) {
      const record = recordOf(choice);
      if ((await signedAddress.problemOf(record)) !== undefined)
        throw new MeshError(
          "FAILED_PRECONDITION",
          "The login that chose the virtual address is no longer valid",
        );
      const current = await signedAddress.get(MESH);
      if (current === undefined) await signedAddress.putSigned(record);
      else if (current.address !== record.address)
        throw new MeshError("FAILED_PRECONDITION", `The mesh now has the virtual address ${current.address}`);
    },
    async unset(choice) {
      const current = await signedAddress.get(MESH);
      if (current?.signature === recordOf(choice).signature) await signedAddress.delete(MESH);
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

/** The address is set as a user would set it, so it is refused if the network has changed or another machine has taken it. */
function addressBackupPart(signedAddress: Pick<SignedAddress, "get">): BackupPart<{ address: string }> {
  return {
    name: "mesh-address",
    description: "The virtual address",
    stepTitle: "Restore the virtual address",
    schema: z.object({ address: z.ipv4() }),
    async save() {
      const current = await signedAddress.get(MESH);
      return current && { address: current.address };
    },
    async compare({ address }, { calls, context }) {
      const difference = {
        name: address,
        change: "Make it the virtual address",
        apply: () => calls.call(setMeshAddress, { address }, context),
      };
      const isSet = (await signedAddress.get(MESH))?.address === address;
      return { names: [address], differences: isSet ? [] : [difference] };
    },
  };
}
