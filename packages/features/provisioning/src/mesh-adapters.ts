// Implements provisioning's ports on the roster and on enrolment.
import { hostOf, type NodeUseCases } from "@pi-controller/roster";
import type { NodeId } from "@pi-controller/schema";
import type { ActingUser, Enrolment, Trust } from "@pi-controller/trust";
import type { MachinesPort, MeshCallContext, MeshPort } from "./ports.ts";

export function rosterMachines(
  self: NodeId,
  roster: Pick<NodeUseCases, "all" | "get" | "merge">,
  enrolment: Pick<Enrolment, "pending">,
): MachinesPort {
  return {
    self,
    get(id) {
      const { name, kind, address, addresses } = roster.get(id).value;
      const known = kind === "manual" ? address : addresses[0];
      return { id, name, kind, address: known === undefined ? undefined : hostOf(known) };
    },
    isKnown({ address, macAddress }) {
      const hasAddress = (addresses: readonly string[]) => addresses.map(hostOf).includes(address);
      const isInRoster = roster
        .all()
        // A member at another site may have the address of a machine here.
        .filter(({ kind, remote }) => kind === "manual" || remote !== true)
        .some(
          (node) =>
            node.macAddress === macAddress ||
            hasAddress([...node.addresses, ...(node.address === undefined ? [] : [node.address])]),
        );
      return (
        isInRoster ||
        enrolment
          .pending()
          .some((node) => node.macAddresses?.includes(macAddress) === true || hasAddress(node.addresses))
      );
    },
    merge: (registered, member, correlationId) => roster.merge(registered, member, { correlationId }),
  };
}

export function enrolmentMesh(enrolment: Enrolment, trust: Pick<Trust, "view">): MeshPort {
  return {
    async createJoinToken(label, password, context) {
      const request = { label: label.slice(0, 100), expiresInHours: 1, uses: 1, password };
      return enrolment.createJoinToken(request, actingUser(context));
    },
    isGoodToken: (token) => enrolment.isGoodJoinToken(token),
    joinedWith: (token) =>
      [...trust.view.members.values()].find(({ admittedBy }) => admittedBy.token === token)?.node,
    lookFor: async (address) => {
      await enrolment.lookUp({ address });
    },
    revoke: (node, password, context) =>
      enrolment.revoke(
        node,
        { password, reason: "Pi-Controller was removed from it", retired: true },
        actingUser(context),
      ),
  };
}

export function actingUser({ correlationId, requester }: MeshCallContext): ActingUser {
  return { correlationId, principal: requester };
}
